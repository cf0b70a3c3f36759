/* Unit tests of base/text_file.h. */
#include <stdcountof.h>
#include <unistd.h>

#include "../suite.h"
#include "base/text_file.h"

#define BYTES(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

START_TEST(each_encoding_gives_the_same_text)
{
    const struct view forms[] = {
        BYTES("x\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\r\n"),
        BYTES("\xef\xbb\xbfx\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\r\n"),
        BYTES("\xff\xfex\0\xe9\0\xac\x20\x3d\xd8\0\xde\r\0\n\0"),
        BYTES("\xff\xfe\xff\xfex\0\xe9\0\xac\x20\x3d\xd8\0\xde\r\0\n\0"),
        BYTES("\xfe\xff\0x\0\xe9\x20\xac\xd8\x3d\xde\0\0\r\0\n"),
    };

    for (size_t i = 0; i < countof(forms); i++) {
        text_file_auto_t f = {};

        ck_assert_int_eq(text_file_decode(&f, forms[i], TEXT_FILE_STRICT, NULL), 0);
        ck_assert_str_eq((const char *)f.text.data, "xé€😀\r\n");
        ck_assert_uint_eq(f.text.size, forms[0].size);
    }
}
END_TEST

START_TEST(a_mark_alone_is_an_empty_text)
{
    const struct view forms[] = {{}, BYTES("\xef\xbb\xbf"), BYTES("\xff\xfe"), BYTES("\xfe\xff")};

    for (size_t i = 0; i < countof(forms); i++) {
        text_file_auto_t f = {};

        ck_assert_int_eq(text_file_decode(&f, forms[i], TEXT_FILE_STRICT, NULL), 0);
        ck_assert_str_eq((const char *)f.text.data, "");
    }
}
END_TEST

START_TEST(anything_else_is_refused_with_its_line)
{
    const struct {
        struct view bytes;
        size_t line;
    } forms[] = {
        {BYTES("x\n\n\xe9\ny\n"), 3},                 /* a code page */
        {BYTES("x\0\n\0"), 1},                        /* UTF-16 without a mark */
        {BYTES("\xff\xfe\0\0x\0\0\0"), 1},            /* UTF-32 */
        {BYTES("\xff\xfex\0\n\0y"), 2},               /* half a code unit */
        {BYTES("\xff\xfex\0\n\0\x3d\xd8"), 2},        /* half a surrogate pair */
        {BYTES("\xff\xfex\0\n\0\x3d\xd8y\0\n\0"), 2}, /* the same within the text */
    };

    for (size_t i = 0; i < countof(forms); i++) {
        text_file_auto_t f = {};
        struct why why;

        ck_assert_int_eq(text_file_decode(&f, forms[i].bytes, TEXT_FILE_STRICT, &why), ERR_MALFORMED);
        ck_assert_uint_eq(f.invalid_line, forms[i].line);
        ck_assert_ptr_nonnull(strstr(why.text, UNICODE_NOT_TEXT));
    }
}
END_TEST

START_TEST(a_binary_file_is_unchanged_where_it_is_allowed)
{
    const struct view binary = BYTES("\x30\x82\0\xff\xfe\r\n");
    text_file_auto_t f = {};

    ck_assert_int_eq(text_file_decode(&f, binary, TEXT_FILE_OR_BYTES, NULL), 0);
    ck_assert(view_equal(f.text, binary));
}
END_TEST

START_TEST(a_file_is_read_up_to_its_limit)
{
    text_file_auto_t f = {}, endless = {};
    int ends[2];

    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(write(ends[1], "text", 4), 4);
    close(ends[1]);
    ck_assert_int_eq(text_file_read(&f, ends[0], 4, TEXT_FILE_STRICT, NULL), 0);
    ck_assert_str_eq((const char *)f.text.data, "text");
    close(ends[0]);
    ck_assert_int_eq(text_file_load(&endless, "/dev/zero", 1 << 20, TEXT_FILE_STRICT, NULL), ERR_TOO_LONG);
    ck_assert_int_eq(text_file_load(&endless, "/nonexistent", 1, TEXT_FILE_STRICT, NULL), ERR_NOT_FOUND);
}
END_TEST

TEST_MAIN("text_file", each_encoding_gives_the_same_text, a_mark_alone_is_an_empty_text,
          anything_else_is_refused_with_its_line, a_binary_file_is_unchanged_where_it_is_allowed,
          a_file_is_read_up_to_its_limit)
