/* mesh.h -- finds a group of voters that can all reach each other. Voters are numbered from 0. */
#ifndef CTL_CLUSTER_MESH_H
#define CTL_CLUSTER_MESH_H

#include <stdint.h>

#include "ctl/limits.h"

/* A zeroed mesh has no voters and no links. */
struct mesh {
    unsigned count;
    uint32_t links[RAFT_MEMBERS_MAX]; /* for each voter, a bit for each other that it reaches */
};

/* Records a link that works in both directions. */
void mesh_link(struct mesh *m, unsigned a, unsigned b);
/* Returns the size of the largest group in which each voter has a link to every other. */
unsigned mesh_largest_group(const struct mesh *m);

#endif
