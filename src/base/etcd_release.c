#include "base/etcd_release.h"

#include <stdcountof.h>
#include <string.h>

/* Scanners take a version to mean that its security fixes are present. Before you raise one, add a
 * test for each of etcd's advisories up to that release (tests/CATALOGUE). */
static const struct etcd_release releases[] = {
    [ETCD_3_5] = {.series = "3.5", .server = "3.5.33", .cluster = "3.5.0", .storage = ""},
    [ETCD_3_6] = {.series = "3.6", .server = "3.6.14", .cluster = "3.6.0", .storage = "3.6.0"},
};

const struct etcd_release *etcd_release_of(enum etcd_series series)
{
    return &releases[series];
}

bool etcd_release_parse_series(const char *text, enum etcd_series *out)
{
    for (size_t i = 0; i < countof(releases); i++) {
        if (strcmp(text, releases[i].series) == 0) {
            *out = (enum etcd_series)i;
            return true;
        }
    }
    return false;
}
