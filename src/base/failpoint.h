/* failpoint.h -- named points at which a test can end the process as if by kill -9:
 * FAILPOINT("journal-written").
 *
 * Only a build with --enable-failpoints has failpoints, and links tests/failpoint.c. In every other
 * build FAILPOINT(x) does nothing. */
#ifndef BASE_FAILPOINT_H
#define BASE_FAILPOINT_H

void failpoint_pass(const char *name);

/* The prefix "failpoint:" lets tests find the names of all failpoints in the executable. */
#ifdef RAFTD_FAILPOINTS
#define FAILPOINT(name) failpoint_pass("failpoint:" name)
#else
#define FAILPOINT(name) ((void)0)
#endif

#endif
