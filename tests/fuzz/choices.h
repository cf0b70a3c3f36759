/* choices.h -- the fuzzer's input as a sequence of choices, for targets whose input is a sequence
 * of actions. After its end every choice is 0. */
#ifndef TESTS_FUZZ_CHOICES_H
#define TESTS_FUZZ_CHOICES_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct choices {
    const uint8_t *at;
    size_t left;
};

static inline uint8_t choose_byte(struct choices *c)
{
    if (c->left == 0)
        return 0;
    c->left--;
    return *c->at++;
}

static inline unsigned choose(struct choices *c, unsigned below)
{
    return choose_byte(c) % below;
}

static inline uint64_t choose_u64(struct choices *c)
{
    uint64_t v = 0;

    for (unsigned i = 0; i < sizeof v; i++)
        v = v << 8 | choose_byte(c);
    return v;
}

/* Usually a value close to `v`, sometimes a distant one, always below `limit`. */
static inline uint64_t choose_near(struct choices *c, uint64_t v, uint64_t limit)
{
    uint8_t how = choose_byte(c);
    uint64_t value = v + how % 16;

    if (how >= 0xf8)
        value = choose_u64(c);
    else if (how >= 0xf0)
        value = limit - 1 - how % 8;
    else if (how >= 0xe8)
        value = how % 8;
    else if (how >= 0x80)
        value = v >= how % 16 ? v - how % 16 : 0;
    return value < limit ? value : limit - 1;
}

#endif
