#include "cloud_costs.h"

#include <err.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define DISKS_MAX 9u
#define FILES_MAX 256u
#define LINE_SIZE 256u

static struct {
    const char *disks[DISKS_MAX];
    unsigned disk_count, file_count;
    struct {
        char name[LINE_SIZE];
        struct disk_writes written;
    } files[FILES_MAX];
} cloud;

void cloud_costs_add_disk(const char *mount_point)
{
    if (cloud.disk_count == DISKS_MAX)
        errx(64, "at most %u disks can be measured", DISKS_MAX);
    cloud.disks[cloud.disk_count++] = mount_point;
}

bool cloud_costs_have_disks(void)
{
    return cloud.disk_count > 0;
}

static struct disk_writes *writes_to(const char *name)
{
    for (unsigned i = 0; i < cloud.file_count; i++)
        if (strcmp(cloud.files[i].name, name) == 0)
            return &cloud.files[i].written;
    CHECK(cloud.file_count < FILES_MAX);
    snprintf(cloud.files[cloud.file_count].name, LINE_SIZE, "%s", name);
    return &cloud.files[cloud.file_count++].written;
}

static void add_counts(const char *disk, double sign)
{
    char path[PATH_MAX], line[LINE_SIZE];
    FILE *counts = NULL;

    snprintf(path, sizeof path, "%s/.power", disk);
    counts = fopen(path, "re");
    if (counts == NULL)
        err(1, "%s", path);
    while (fgets(line, sizeof line, counts) != NULL) {
        char *rest = line;
        struct disk_writes *written = writes_to(strsep(&rest, " "));

        CHECK(rest != NULL);
        written->requests += sign * strtod(rest, &rest);
        written->kb += sign * strtod(rest, NULL) / 1024;
    }
    fclose(counts);
}

void cloud_costs_begin(void)
{
    for (unsigned i = 0; i < cloud.disk_count; i++)
        add_counts(cloud.disks[i], -1);
}

void cloud_costs_end(void)
{
    for (unsigned i = 0; i < cloud.disk_count; i++)
        add_counts(cloud.disks[i], 1);
}

struct disk_writes cloud_costs_total(void)
{
    struct disk_writes total = {};

    for (unsigned i = 0; i < cloud.file_count; i++) {
        total.kb += cloud.files[i].written.kb;
        total.requests += cloud.files[i].written.requests;
    }
    return total;
}

void cloud_costs_print(double divisor)
{
    for (unsigned i = 0; i < cloud.file_count; i++)
        printf("%s %.3f %.3f\n", cloud.files[i].name, cloud.files[i].written.kb / divisor,
               cloud.files[i].written.requests / divisor);
}
