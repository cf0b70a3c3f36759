/* filler.h -- values for tests. The server compresses a value that repeats one byte to almost
 * nothing, so a test that needs a value's size must choose its content. */
#ifndef TESTS_FILLER_H
#define TESTS_FILLER_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Writes letters that LZ4 cannot shrink. With one seed, a shorter text begins the longer ones. */
static inline void fill_incompressible(void *out, size_t size, uint64_t seed)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    uint64_t state = seed;

    for (size_t i = 0; i < size; i++) {
        state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407); /* Knuth's */
        ((char *)out)[i] = letters[(state >> 33) % (sizeof letters - 1)];
    }
}

/* Writes letters that shrink to about half of their size. */
static inline void fill_compressible(void *out, size_t size, uint64_t seed)
{
    fill_incompressible(out, size / 2, seed);
    memset((char *)out + size / 2, 'x', size - size / 2);
}

#endif
