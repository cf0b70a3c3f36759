/* field.h -- tables that describe the numeric fields of a struct, so that one table serves for both
 * reading and writing those fields. */
#ifndef RAFT_FIELD_H
#define RAFT_FIELD_H

#include <stddef.h>
#include <stdint.h>

/* Describes one field, which is a bool, an enum, or an unsigned integer of 32 or 64 bits. */
struct raft_field {
    const char *name; /* NULL marks the end of a table */
    size_t offset, size;
    uint64_t max; /* the largest valid value */
};
#define FIELD_UP_TO(tag, f, limit)                                                                                     \
    {.name = #tag "." #f, .offset = offsetof(struct tag, f), .size = sizeof(((struct tag *)0)->f), .max = (limit)}
#define FIELD(tag, f) FIELD_UP_TO(tag, f, UINT64_MAX)
#define FIELDS(...)                                                                                                    \
    {                                                                                                                  \
        __VA_ARGS__,                                                                                                   \
        {                                                                                                              \
        }                                                                                                              \
    }

static inline uint64_t field_get(const struct raft_field *f, const void *object)
{
    const void *at = (const char *)object + f->offset;

    if (f->size == sizeof(uint64_t))
        return *(const uint64_t *)at;
    if (f->size == sizeof(bool))
        return *(const bool *)at;
    return *(const uint32_t *)at;
}

static inline void field_set(const struct raft_field *f, void *object, uint64_t value)
{
    void *at = (char *)object + f->offset;

    if (f->size == sizeof(uint64_t))
        *(uint64_t *)at = value;
    else if (f->size == sizeof(bool))
        *(bool *)at = value != 0;
    else
        *(uint32_t *)at = (uint32_t)value;
}

#endif
