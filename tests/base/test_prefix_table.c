/* The table that finds the prefixes of a key. */
#include <string.h>

#include "../suite.h"
#include "base/prefix_table.h"

static struct prefix_table table;

/* The sizes of all prefixes that it finds, as digits. */
static const char *sizes_for(const char *text)
{
    static char sizes[16];
    const struct view key = view_of_text(text);
    const struct prefix_item *first = prefix_table_find(&table, key, 0);
    size_t count = 0;

    while (first != NULL) {
        for (const struct prefix_item *item = first; item != NULL; item = prefix_table_next(item))
            sizes[count++] = (char)('0' + item->prefix.size);
        first = prefix_table_find(&table, key, first->prefix.size + 1);
    }
    sizes[count] = '\0';
    return sizes;
}

START_TEST(a_key_finds_each_item_with_one_of_its_prefixes)
{
    static const char *const prefixes[] = {"abc", "", "ab", "xy", "ab", "abcde"};
    struct prefix_item items[6];

    for (size_t i = 0; i < 6; i++) {
        items[i] = (struct prefix_item){.prefix = view_of_text(prefixes[i])};
        prefix_table_add(&table, &items[i]);
    }
    ck_assert_str_eq(sizes_for("abcd"), "0223");
    ck_assert_str_eq(sizes_for("abcde"), "02235");
    ck_assert_str_eq(sizes_for("a"), "0");

    prefix_table_remove(&table, &items[1]);
    prefix_table_remove(&table, &items[2]);
    ck_assert_str_eq(sizes_for("abcd"), "23");
    prefix_table_remove(&table, &items[4]);
    ck_assert_str_eq(sizes_for("abcd"), "3");
    ck_assert_str_eq(sizes_for("xyz"), "2");

    prefix_table_remove(&table, &items[0]);
    prefix_table_remove(&table, &items[3]);
    prefix_table_remove(&table, &items[5]);
    ck_assert_ptr_null(table.sizes);
}
END_TEST

/* There are more prefixes than buckets. */
START_TEST(items_that_share_a_bucket_are_told_apart)
{
    enum { COUNT = 3 * PREFIX_TABLE_BUCKETS };
    static struct prefix_item items[COUNT];
    static unsigned numbers[COUNT];

    for (unsigned i = 0; i < COUNT; i++) {
        numbers[i] = i;
        items[i].prefix = view_of(&numbers[i], sizeof numbers[i]);
        prefix_table_add(&table, &items[i]);
    }
    for (unsigned i = 0; i < COUNT; i++) {
        ck_assert_ptr_eq(prefix_table_find(&table, view_of(&i, sizeof i), 0), &items[i]);
        ck_assert_ptr_null(prefix_table_next(&items[i]));
    }
    for (unsigned i = 0; i < COUNT; i++)
        prefix_table_remove(&table, &items[i]);
}
END_TEST

TEST_MAIN("prefix table", a_key_finds_each_item_with_one_of_its_prefixes, items_that_share_a_bucket_are_told_apart)
