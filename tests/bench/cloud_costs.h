/* cloud_costs.h -- the writes to modelled cloud disks (tests/e2e/tools/cloud_model.h) during a
 * measurement, summed over the disks. costs.c drives it. */
#ifndef BENCH_CLOUD_COSTS_H
#define BENCH_CLOUD_COSTS_H

#define CLOUD_COSTS_USAGE "With cloud=, one more line per file: FILE KB-WRITTEN DISK-WRITES (per server and call).\n"

struct disk_writes {
    double kb, requests;
};

void cloud_costs_add_disk(const char *mount_point); /* the string has to last */
bool cloud_costs_have_disks(void);

void cloud_costs_begin(void);
void cloud_costs_end(void);
struct disk_writes cloud_costs_total(void);
void cloud_costs_print(double divisor);

#endif
