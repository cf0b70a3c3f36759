/* The largest group of voters that can all reach each other. */
#include <stdcountof.h>

#include "../suite.h"
#include "ctl/cluster/mesh.h"

static const struct {
    const char *links; /* pairs of digits, each followed by a space */
    unsigned count;
    unsigned largest;
} rows[] = {
    {"", 0, 0},
    {"", 2, 1},
    {"01 ", 2, 2},
    {"10 ", 2, 2},
    {"01 02 03 ", 4, 2},       /* a star */
    {"01 12 23 03 ", 4, 2},    /* a ring */
    {"12 13 23 ", 4, 3},       /* the first voter is cut off */
    {"01 02 03 12 13 ", 4, 3}, /* one link is broken */
    {"01 02 03 12 13 23 ", 4, 4},
};

START_TEST(every_pair_of_a_group_has_a_link)
{
    struct mesh mesh = {.count = rows[_i].count};

    for (const char *pair = rows[_i].links; *pair != '\0'; pair += 3)
        mesh_link(&mesh, (unsigned)(pair[0] - '0'), (unsigned)(pair[1] - '0'));
    ck_assert_uint_eq(mesh_largest_group(&mesh), rows[_i].largest);
}
END_TEST

int main(void)
{
    TCase *all = new_cases("mesh");

    tcase_add_loop_test(all, every_pair_of_a_group_has_a_link, 0, (int)countof(rows));
    return run_cases("mesh", all);
}
