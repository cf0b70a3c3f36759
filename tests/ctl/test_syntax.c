/* The check for a value that lacks the format of its key's name. */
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
        {"a.json", "{\n\"a\": hunter2\n}", "not valid JSON, at line 2: put the value in double quotes"},
        {"A.JSON", "{\r\n\"a\": 1,\r\n,}", "not valid JSON, at line 3: put the name in double quotes"},
        {"a.json", "{} \"hunter2\"", "not valid JSON, at line 1: remove the text after the document"},
        {"a.json", "[1}", "not valid JSON, at line 1: add the missing comma or closing bracket"},
        {"a.json", "", "not valid JSON, at line 1: the text ends too early; check that it is complete"},
        {"a.json", "\xff\xfe{", "not valid JSON, at line 1: it is not UTF-8 or UTF-16 text"},
        /* Actions within strings do not make a file a template. */
        {"a.json", "{\"a\": \"{{ b }} ${c}\",",
         "not valid JSON, at line 1: the text ends too early; check that it is complete"},
        {"a.yml", "a: \"{{ b }}\"\nc: |\n  {% if\n  d %}\n  e\nf: [1",
         "not valid YAML, at line 7: did not find expected ',' or ']'"},
        {"a.yml", "a: ${{ b }}\n c: 1", "not valid YAML, at line 2: mapping values are not allowed in this context"},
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
        {"a.json", "// a\n{\"b\": [1,], /* c */}"},
        {"a.json", "{\"a\": {{ .A }}}"},
        {"a.json", "{\"a\": \"{{ env \"A\" }}\"}"},
        {"a.json", "[{% for a in b %}\"{{ a }}\",{% endfor %}]"},
        {"a.json", "{\"a\": ${A}}"},
        {"a.json", "{\"a\": $A}"},
        {"a.yaml", "{{- if .Values.a }}\nb: 1\n{{- end }}\n"},
        {"a.yaml", "a: 1\n{{ if .B }}\nb: 2\n{{ end }}\n"},
        {"a.yaml", "{{/*\nA comment.\n*/}}\na: 1"},
        {"a.yaml", "a: {{ .B }}-c"},
        {"a.yaml", "{# a #}\nb: 1"},
        {"a.yaml", "a: 1\n<% if b %>\nc: 2\n<% end %>"},
        {"a.yaml", "a:\n%{ for b in c ~}\n- ${b}\n%{ endfor ~}"},
        {"a.yaml", "a: @project.version@"},
        {"a.yaml", "a: %kernel.debug%"},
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

static struct why fault_in_utf16(const char *key, struct view ascii)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&value, "\xff\xfe");
    for (size_t i = 0; i < ascii.size; i++)
        bytes_append(&value, (uint8_t[]){ascii.data[i], 0}, 2);
    return fault_of(key, bytes_view(&value));
}

START_TEST(utf16_is_checked_like_utf8)
{
    const struct why valid = fault_in_utf16("a.json", view_of_text("{\"a\": 1}"));
    const struct why template = fault_in_utf16("a.yaml", view_of_text("{{- if .A }}\r\nb: 1"));
    const struct why broken = fault_in_utf16("a.json", view_of_text("{\r\n\"a\" 1}"));

    ck_assert_str_eq(valid.text, "");
    ck_assert_str_eq(template.text, "");
    ck_assert_str_eq(broken.text, "not valid JSON, at line 2: add a colon after the name");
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
          the_check_ends_at_its_limits, utf16_is_checked_like_utf8, only_the_directives_of_one_document_count)
