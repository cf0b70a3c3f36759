/* costs.h -- the resources that servers on this machine use during a measurement.
 *
 * The load program reads the counters itself, so that they exclude its preparation and warm-up. */
#ifndef BENCH_COSTS_H
#define BENCH_COSTS_H

#include <stdint.h>
#include <sys/types.h>

#define COSTS_USAGE                                                                                                    \
    "With pid=, a second line: KB-WRITTEN DISK-WRITES (per server and call) SWITCHES CPU-US INSTRUCTIONS\n"            \
    "(per call) ANONYMOUS-MB RESIDENT-MB (peak of any server) CPU% DISK% STEAL%. Unavailable figures are -.\n"

void costs_add_server(pid_t pid);
void costs_set_disk(const char *path); /* of any file on it; all writes to that disk count */

void costs_begin(void);
void costs_sample_memory(void); /* call it often; it limits its own rate */
void costs_end(void);
void costs_print(uint64_t calls); /* prints nothing unless a server was added */

#endif
