#include "etcd_files/buckets.h"

#include <string.h>
#include <sys/param.h>

#include "base/checksum.h"

const struct pb_field bucket_key_value_fields[] = {{.number = 1, .type = PB_BYTES},
                                                   {.number = 2, .type = PB_INT},
                                                   {.number = 3, .type = PB_INT},
                                                   {.number = 4, .type = PB_INT},
                                                   {.number = 5, .type = PB_BYTES},
                                                   {.number = 6, .type = PB_INT},
                                                   {}};

const struct pb_field bucket_lease_fields[] = {{.number = 1, .type = PB_INT}, {.number = 2, .type = PB_INT}, {}};

const struct pb_field extra_header_fields[] = {{.number = 1, .type = PB_INT},
                                               {.number = 2, .type = PB_INT},
                                               {.number = 3, .type = PB_INT},
                                               {.number = 4, .type = PB_INT},
                                               {.number = 5, .type = PB_INT},
                                               {.number = 6, .type = PB_BOOL},
                                               {.number = 7, .type = PB_INT},
                                               {.number = 8, .type = PB_INT},
                                               {.number = 9, .type = PB_INT},
                                               {.number = 10, .type = PB_INT},
                                               {}};

const struct pb_field extra_lease_fields[] = {
    {.number = 1, .type = PB_INT}, {.number = 2, .type = PB_BYTES}, {.number = 3, .type = PB_BOOL}, {}};

int64_t bucket_ttl_s(uint64_t ttl_ms)
{
    return (int64_t)howmany(ttl_ms, 1000);
}

uint64_t extra_fingerprint(const char *bucket, struct view key, struct view value)
{
    const uint64_t of_name = checksum(key.data, key.size, checksum(bucket, strlen(bucket), 0));

    return checksum(value.data, value.size, of_name);
}
