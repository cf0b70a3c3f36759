/* bytes.h -- views of bytes owned by others, and a growable buffer with a limit.
 *
 * The smallest functions are inline: a request calls them dozens of times, mostly with literals,
 * whose length the compiler then knows. */
#ifndef BASE_BYTES_H
#define BASE_BYTES_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct view {
    const uint8_t *data; /* not owned; may be NULL if size is 0 */
    size_t size;
};

static inline struct view view_of(const void *data, size_t size)
{
    return (struct view){.data = data, .size = size};
}

/* Returns a view of a C string, without its NUL. */
static inline struct view view_of_text(const char *text)
{
    return view_of(text, strlen(text));
}

static inline bool view_starts_with(struct view v, struct view prefix)
{
    if (prefix.size == 0) /* memcmp must not be given NULL */
        return true;
    return v.size >= prefix.size && memcmp(v.data, prefix.data, prefix.size) == 0;
}

/* Returns the size of the longest common prefix. */
static inline size_t view_shared_size(struct view a, struct view b)
{
    const size_t limit = a.size < b.size ? a.size : b.size;
    size_t size = 0;

    while (size + 8 <= limit && memcmp(a.data + size, b.data + size, 8) == 0)
        size += 8;
    while (size < limit && a.data[size] == b.data[size])
        size++;
    return size;
}

static inline bool view_equal(struct view a, struct view b)
{
    return a.size == b.size && view_starts_with(a, b);
}

/* Compares in memcmp order. If one view is a prefix of the other, the shorter one sorts first. */
int view_compare(struct view a, struct view b);

/* A buffer that grows up to `limit`. `overflow` is sticky: append as often as you like, check it
 * once. Data that does not fit is not appended, nor is anything after it. */
struct bytes {
    uint8_t *data;
    size_t size, capacity, limit;
    bool overflow;
};

#define BYTES_NO_LIMIT (SIZE_MAX / 2) /* for a buffer whose size is bounded in another way */

/* Initializes an empty buffer, without allocating memory. */
static inline void bytes_init(struct bytes *b, size_t limit)
{
    *b = (struct bytes){.limit = limit};
}

/* Frees the buffer's memory. The buffer can be used again, with the same limit. */
static inline void bytes_clear(struct bytes *b)
{
    if (b->data != NULL) /* most buffers of a request are never used */
        free(b->data);
    bytes_init(b, b->limit);
}

/* The type of a local buffer that is cleared when its scope ends, like jansson's json_auto_t.
 * Initialize it in its declaration. To give its memory away, use bytes_move. */
#define bytes_auto_t [[gnu::cleanup(bytes_clear)]] struct bytes

/* Empties the buffer and clears `overflow`, but keeps the memory. */
static inline void bytes_reset(struct bytes *b)
{
    b->size = 0;
    b->overflow = false;
}

/* Calls bytes_clear if the buffer's capacity exceeds `max` bytes. */
void bytes_trim(struct bytes *b, size_t max);
[[gnu::format(printf, 2, 3)]]
void bytes_printf(struct bytes *b, const char *format, ...);
void bytes_consume(struct bytes *b, size_t size); /* removes bytes from the front */
/* Returns a buffer that takes over the memory of *b, and leaves *b empty. */
struct bytes bytes_move(struct bytes *b);
uint8_t *bytes_grow(struct bytes *b, size_t size); /* reallocates the buffer, for bytes_reserve */

/* Releases the memory pages within begin..end to the kernel, unless the range is too small to be
 * worth a system call. Their content is lost. Use it while reading a large buffer once, so that the
 * buffer and the data derived from it do not occupy memory at the same time. Returns the `begin`
 * for the next call. */
const uint8_t *bytes_discard(const uint8_t *begin, const uint8_t *end);
/* Appends `from`, which is part of another buffer, and releases its pages with bytes_discard. */
void bytes_append_and_discard(struct bytes *b, struct view from);

/* Returns space for `size` more bytes at the end, or NULL on overflow. The caller adds the number
 * of bytes that it has filled to b->size. */
static inline uint8_t *bytes_reserve(struct bytes *b, size_t size)
{
    if (b->overflow || size >= b->capacity - b->size)
        return bytes_grow(b, size);
    return b->data + b->size;
}

static inline void bytes_append(struct bytes *b, const void *data, size_t size)
{
    uint8_t *space = bytes_reserve(b, size);

    if (space == NULL || size == 0)
        return;
    memcpy(space, data, size);
    b->size += size;
}

static inline void bytes_append_text(struct bytes *b, const char *text)
{
    bytes_append(b, text, strlen(text));
}

static inline void bytes_append_char(struct bytes *b, char c)
{
    bytes_append(b, &c, 1);
}

static inline struct view bytes_view(const struct bytes *b)
{
    return view_of(b->data, b->size);
}

#endif
