/* bbolt_format.h -- the constants of bbolt's file format, which bbolt.h describes. The reader and
 * the writer share them. */
#ifndef ETCD_FILES_BBOLT_FORMAT_H
#define ETCD_FILES_BBOLT_FORMAT_H

#include "base/bytes.h"
#include "base/codec.h"

#define BBOLT_FORMAT         2u
#define BBOLT_PAGE_HEAD_SIZE 16u
#define BBOLT_ELEMENT_SIZE   16u
#define BBOLT_BUCKET_SIZE    16u
#define BBOLT_META_SUMMED    56u /* bytes of a struct bbolt_meta before its checksum */
#define BBOLT_META_PAGES     2u
#define BBOLT_KIND_BRANCH    1u
#define BBOLT_KIND_LEAF      2u
#define BBOLT_KIND_META      4u
#define BBOLT_FLAG_BUCKET    1u /* in a leaf element: the value is a bucket */

/* The content of a meta page, after the page header. */
struct bbolt_meta {
    uint32_t magic, format, page_size, flags;
    uint64_t root, counter, free_list, pages, transaction, checksum;
};

static inline void bbolt_meta_walk(struct codec *c, struct bbolt_meta *m)
{
    codec_u32(c, &m->magic);
    codec_u32(c, &m->format);
    codec_u32(c, &m->page_size);
    codec_u32(c, &m->flags);
    codec_u64(c, &m->root);
    codec_u64(c, &m->counter);
    codec_u64(c, &m->free_list);
    codec_u64(c, &m->pages);
    codec_u64(c, &m->transaction);
    codec_u64(c, &m->checksum);
}

/* Returns the checksum of an encoded struct bbolt_meta, which is the 64-bit FNV-1a hash. */
static inline uint64_t bbolt_meta_checksum(const uint8_t encoded[BBOLT_META_SUMMED])
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (size_t i = 0; i < BBOLT_META_SUMMED; i++)
        hash = (hash ^ encoded[i]) * UINT64_C(0x100000001b3);
    return hash;
}

#endif
