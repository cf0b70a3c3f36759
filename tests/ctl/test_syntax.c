/* The warning for a value that lacks the format of its key's name. */
#include <stdcountof.h>

#include "../suite.h"
#include "ctl/key_sets/syntax.h"

/* "" if the value has no fault. */
static struct why fault_of(const char *key, struct view value)
{
    struct why fault = {};
    const bool has_fault = syntax_find_fault(&(struct record){.key = view_of_text(key), .value = value}, &fault);

    ck_assert(has_fault == (fault.text[0] != '\0'));
    return fault;
}

START_TEST(a_fault_has_its_line_and_never_quotes_the_value)
{
    static const char *const rows[][3] = {
        {"a.json", "{\n\"a\": hunter2\n}", "not valid JSON, at line 2: invalid token"},
        {"A.JSON", "{\r\n\"a\": 1,\r\n}", "not valid JSON, at line 3: string or '}' expected"},
        {"a.json", "{} \"hunter2\"", "not valid JSON, at line 1: end of file expected"},
        {"a.json", "[\"hunter2", "not valid JSON, at line 1: premature end of input"},
        {"a.json", "", "not valid JSON, at line 1: unexpected token near end of file"},
        {"a.json", "\xff\xfe{", "not valid JSON, at line 1: it is UTF-16; save it as UTF-8"},
        {"a.yaml", "a: 1\nhunter2\n\nc: 2", "not valid YAML, at line 2: could not find expected ':'"},
        {"a.yml", "a: 1\nb: \"hunter2\nc: 2\n", "not valid YAML, at line 2: found unexpected end of stream"},
        {"a.yml", "a:\r\n\tb: 1", "not valid YAML, at line 2: found character that cannot start any token"},
        {"a.yml", "a: 1\n\nb: \x01", "not valid YAML, at line 3: control characters are not allowed"},
        {"a.yml", "a: &a 1\n---\nb: *a", "not valid YAML, at line 3: found an alias without an anchor"},
    };

    for (size_t i = 0; i < countof(rows); i++) {
        const struct why fault = fault_of(rows[i][0], view_of_text(rows[i][1]));

        ck_assert_str_eq(fault.text, rows[i][2]);
    }
}
END_TEST

START_TEST(valid_values_and_other_names_have_no_fault)
{
    static const char *const rows[][2] = {
        {"a.json", "\xef\xbb\xbf{\"a\": 1}\r\n"},
        {"a.json", "7"},
        {"a.json", "[98765432109876543210, \"\\u0000\", 1e999]"},
        {"a.json", "{\"\\u0000\": 1}"},
        {"a.yaml", ""},
        {"a.yaml", "\xef\xbb\xbf"
                   "a: 1\r\nb: 2\r\n"},
        {"a.yaml", "a: &x {b: &y [!Ref c]}\nd: [*x, *y]\n---\ne: &x 1\nf: &x 2\ng: *x"},
        {"a.jsonl", "{"},
        {"a.json/b", "{"},
        {"json", "{"},
    };

    for (size_t i = 0; i < countof(rows); i++) {
        const struct why fault = fault_of(rows[i][0], view_of_text(rows[i][1]));

        ck_assert_msg(fault.text[0] == '\0', "row %zu: %s", i, fault.text);
    }
}
END_TEST

/* libyaml would need quadratic time to reach the error in these texts. */
START_TEST(the_check_ends_at_its_limits)
{
    /* The key, the beginning of the value, a part that is repeated, and the end. */
    static const char *const rows[][4] = {
        {"a.json", "", "[", ""},
        {"a.yaml", "", "[", ""},
        {"a.yaml", "", "%TAG ! !\n", ""},
        {"a.yaml", "", "%TAG ! !\r", ""},
        {"a.yaml", "", "%TAG ! ! #\u2028", ""},
        {"a.yaml", "", "%TAG ! ! # \u00e9---\n", ""},
        {"a.yaml", "%TAG !a! tag:", "x", "\n---\n[!a!b , !a!b "},
        {"a.yaml", "\ufeff%TAG ! tag:", "x", "\n---\n[!b , !b "},
    };

    for (size_t i = 0; i < countof(rows); i++) {
        struct bytes value = {.limit = BYTES_NO_LIMIT};

        bytes_append_text(&value, rows[i][1]);
        for (int count = 0; count < 3000; count++)
            bytes_append_text(&value, rows[i][2]);
        bytes_append_text(&value, rows[i][3]);
        const struct why fault = fault_of(rows[i][0], bytes_view(&value));
        ck_assert_str_eq(fault.text, "");
        bytes_clear(&value);
    }
}
END_TEST

START_TEST(only_the_directives_of_one_document_count)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    for (int count = 0; count < 200; count++)
        bytes_append_text(&value, "%TAG !a! tag:a\n---\nb: !a!c image:%TAG%\n...\n");
    bytes_append_text(&value, "---\n*d");
    const struct why fault = fault_of("a.yaml", bytes_view(&value));
    ck_assert_str_eq(fault.text, "not valid YAML, at line 802: found an alias without an anchor");
}
END_TEST

TEST_MAIN("syntax", a_fault_has_its_line_and_never_quotes_the_value, valid_values_and_other_names_have_no_fault,
          the_check_ends_at_its_limits, only_the_directives_of_one_document_count)
