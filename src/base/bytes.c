#include "base/bytes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/limits.h"

int view_compare(struct view a, struct view b)
{
    const size_t common = a.size < b.size ? a.size : b.size;
    const int order = common == 0 ? 0 : memcmp(a.data, b.data, common); /* `data` may be NULL */

    if (order != 0)
        return order;
    return (a.size > b.size) - (a.size < b.size);
}

/* Doubling keeps many small appends linear; `need` is within the limit. */
static void grow(struct bytes *b, size_t need)
{
    size_t capacity = b->capacity < BYTES_CAPACITY_MIN ? BYTES_CAPACITY_MIN : b->capacity;

    while (capacity < need)
        capacity = capacity > SIZE_MAX / 2 ? need : capacity * 2;
    if (capacity > b->limit)
        capacity = b->limit;
    b->data = xrealloc(b->data, capacity);
    b->capacity = capacity;
}

void bytes_trim(struct bytes *b, size_t max)
{
    if (b->capacity > max)
        bytes_clear(b);
}

uint8_t *bytes_grow(struct bytes *b, size_t size)
{
    if (b->overflow || size > b->limit - b->size) {
        b->overflow = true;
        return NULL;
    }
    if (size > b->capacity - b->size || b->data == NULL)
        grow(b, b->size + size);
    return b->data + b->size;
}

/* Formats into a buffer on the stack, which is enough for nearly all texts; longer ones are
 * formatted again. */
void bytes_printf(struct bytes *b, const char *format, ...)
{
    char small[256];
    char *large;
    va_list args;
    int length;

    va_start(args, format);
    length = vsnprintf(small, sizeof small, format, args);
    va_end(args);
    CHECK(length >= 0);
    if ((size_t)length < sizeof small) {
        bytes_append(b, small, (size_t)length);
        return;
    }
    if (bytes_reserve(b, (size_t)length) == NULL)
        return;
    large = xmalloc((size_t)length + 1);
    va_start(args, format);
    vsnprintf(large, (size_t)length + 1, format, args);
    va_end(args);
    bytes_append(b, large, (size_t)length);
    free(large);
}

void bytes_consume(struct bytes *b, size_t size)
{
    CHECK(size <= b->size);
    b->size -= size;
    if (b->size > 0 && size > 0)
        memmove(b->data, b->data + size, b->size);
}

struct bytes bytes_move(struct bytes *b)
{
    struct bytes moved = *b;

    bytes_init(b, moved.limit);
    return moved;
}

const uint8_t *bytes_discard(const uint8_t *begin, const uint8_t *end)
{
    uintptr_t page_bytes = 0;

    if (end - begin < BYTES_DISCARDED_MIN)
        return begin;
    page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE);
    begin += (page_bytes - (uintptr_t)begin % page_bytes) % page_bytes;
    end -= (uintptr_t)end % page_bytes;
    (void)madvise((void *)(uintptr_t)begin, (size_t)(end - begin), MADV_DONTNEED);
    return end;
}

void bytes_append_and_discard(struct bytes *b, struct view from)
{
    const uint8_t *kept = from.data;

    if (from.size == 0 || bytes_reserve(b, from.size) == NULL)
        return;
    for (size_t done = 0; done < from.size;) {
        const size_t size = MIN(from.size - done, 4 * BYTES_DISCARDED_MIN);

        bytes_append(b, from.data + done, size);
        done += size;
        kept = bytes_discard(kept, from.data + done);
    }
}
