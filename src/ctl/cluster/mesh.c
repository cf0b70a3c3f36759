#include "ctl/cluster/mesh.h"

#include <sys/param.h>

#include "base/check.h"

static_assert(RAFT_MEMBERS_MAX <= 20, "trying every group of voters takes only milliseconds");

void mesh_link(struct mesh *m, unsigned a, unsigned b)
{
    CHECK(a < m->count);
    CHECK(b < m->count);
    m->links[a] |= 1U << b;
    m->links[b] |= 1U << a;
}

static bool is_fully_linked(const struct mesh *m, uint32_t group)
{
    for (unsigned i = 0; i < m->count; i++) {
        const uint32_t self = 1U << i;

        if ((group & self) != 0 && (group & ~self & ~m->links[i]) != 0)
            return false;
    }
    return true;
}

unsigned mesh_largest_group(const struct mesh *m)
{
    unsigned largest = 0;

    CHECK(m->count <= RAFT_MEMBERS_MAX);
    for (uint32_t group = 1; group < 1U << m->count; group++)
        if (is_fully_linked(m, group))
            largest = MAX(largest, (unsigned)__builtin_popcount(group));
    return largest;
}
