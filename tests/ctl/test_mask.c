/* The secrets that a preview hides. tests/e2e/ctl/masks.sh gives the same cases to the console. */
#include <jansson.h>
#include <stdcountof.h>
#include <stdlib.h>

#include "../suite.h"
#include "base/bytes.h"
#include "ctl/key_sets/mask.h"
#include "ctl/key_sets/sensitive.h"

static const char table[] = {
#embed "masks.json" suffix(, '\0')
};

static json_t *load_cases(const char *name)
{
    json_auto_t *all = json_loads(table, JSON_ALLOW_NUL, NULL);
    json_t *cases = json_object_get(all, name);

    ck_assert_uint_gt(json_array_size(cases), 0);
    return json_incref(cases);
}

static struct view text_at(const json_t *array, size_t i)
{
    const json_t *text = json_array_get(array, i);

    return view_of(json_string_value(text), json_string_length(text));
}

static struct bytes masked(struct view value)
{
    struct bytes out = {.limit = BYTES_NO_LIMIT};

    mask_append(&out, value);
    bytes_append_char(&out, '\0');
    return out;
}

static void assert_masked(struct view value, struct view expected)
{
    bytes_auto_t out = masked(value);

    ck_assert_msg(view_equal(view_of(out.data, out.size - 1), expected), "%s became %s", value.data, out.data);
}

START_TEST(keys_are_recognized_by_name)
{
    json_auto_t *sensitive = load_cases("sensitive_keys"), *ordinary = load_cases("ordinary_keys");

    for (size_t i = 0; i < json_array_size(sensitive); i++)
        ck_assert_msg(sensitive_key(text_at(sensitive, i)), "%s", text_at(sensitive, i).data);
    for (size_t i = 0; i < json_array_size(ordinary); i++)
        ck_assert_msg(!sensitive_key(text_at(ordinary, i)), "%s", text_at(ordinary, i).data);
}
END_TEST

START_TEST(secrets_are_masked_and_the_rest_is_kept)
{
    json_auto_t *rows = load_cases("secrets");

    for (size_t i = 0; i < json_array_size(rows); i++)
        assert_masked(text_at(json_array_get(rows, i), 0), text_at(json_array_get(rows, i), 1));
}
END_TEST

START_TEST(other_values_are_unchanged)
{
    json_auto_t *values = load_cases("ordinary_values");

    for (size_t i = 0; i < json_array_size(values); i++)
        assert_masked(text_at(values, i), text_at(values, i));
}
END_TEST

/* In quadratic time, this test would not end. */
START_TEST(a_secret_is_masked_after_megabytes_of_repetition)
{
    json_auto_t *pieces = load_cases("repeated");

    for (size_t i = 0; i < json_array_size(pieces); i++) {
        const struct view piece = text_at(pieces, i);
        bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

        while (value.size < 2 << 20)
            bytes_append(&value, piece.data, piece.size);
        bytes_append_text(&value, "\xff a://u:hunter2@h");
        bytes_auto_t out = masked(bytes_view(&value));
        ck_assert_msg(memmem(out.data, out.size, "hunter2", strlen("hunter2")) == NULL, "after %s", piece.data);
    }
}
END_TEST

START_TEST(a_value_is_masked_if_pcre2_gives_up)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&value, "a://u:");
    while (value.size < 2 << 20)
        bytes_append_text(&value, "x:");
    bytes_append_text(&value, "@h");
    bytes_auto_t out = masked(bytes_view(&value));
    ck_assert_str_eq((const char *)out.data, "********");
}
END_TEST

static size_t count_newlines(struct view text)
{
    size_t count = 0;

    for (size_t i = 0; i < text.size; i++)
        count += text.data[i] == '\n';
    return count;
}

/* A diff prints the masked line that has the number of the real line. */
START_TEST(masking_keeps_the_lines)
{
    static const char *const pieces[] = {"pw", "value", "--pw", "@tcp(",     "1",
                                         ",",  "true",  "/",    ":",         "=",
                                         " ",  "\n",    "\r\n", "\r",        "\"",
                                         "'",  "\\",    "- ",   "://",       "@",
                                         "<",  ">",     "x",    "-----END ", "-----BEGIN PRIVATE KEY"};
    unsigned seed = 1;

    for (int round = 0; round < 20000; round++) {
        struct bytes value = {.limit = BYTES_NO_LIMIT};

        for (int count = rand_r(&seed) % 12; count >= 0; count--)
            bytes_append_text(&value, pieces[(size_t)rand_r(&seed) % countof(pieces)]);
        struct bytes out = masked(bytes_view(&value));
        if (count_newlines(bytes_view(&out)) != count_newlines(bytes_view(&value)))
            ck_abort_msg("%.*s", (int)value.size, value.data);
        if ((out.data[out.size - 2] == '\n') != (value.data[value.size - 1] == '\n'))
            ck_abort_msg("the last line of %.*s", (int)value.size, value.data);
        bytes_clear(&out);
        bytes_clear(&value);
    }
}
END_TEST

TEST_MAIN("mask", keys_are_recognized_by_name, secrets_are_masked_and_the_rest_is_kept, other_values_are_unchanged,
          a_secret_is_masked_after_megabytes_of_repetition, a_value_is_masked_if_pcre2_gives_up,
          masking_keeps_the_lines)
