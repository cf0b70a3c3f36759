#include "values.h"

#include "base/check.h"
#include "base/clock.h"

/* The stride is odd, so it visits every offset. It is the golden section of their number, so
 * successive values lie far apart. */
constexpr size_t OFFSETS = 1 << 22;
constexpr size_t STRIDE = 2592223;

/* # is a random hexadecimal digit, % a decimal digit from 0 to 5, * a letter, and & the name of the
 * application. The share of random characters determines the compression ratio. Each further field
 * name widens the gap between the ratios of small and large values. */
static const char pod[] =
    "{\"metadata\":{\"name\":\"&-*****\",\"uid\":\"########-####-####-####-############\",\"labels\":{\"app\":\"&\"}},"
    "\"spec\":{\"containers\":[{\"name\":\"&\",\"image\":\"&:%.%.%\",\"env\":["
    "{\"name\":\"********\",\"value\":\"&-********\"},{\"name\":\"********\",\"value\":\"10.%%.%%.%%\"},"
    "{\"name\":\"********\",\"value\":\"####################\"}]}]},"
    "\"status\":{\"conditions\":["
    "{\"type\":\"Initialized\",\"status\":\"True\",\"lastTransitionTime\":\"2027-01-1%T1%:%%:%%Z\"},"
    "{\"type\":\"Ready\",\"status\":\"True\",\"lastTransitionTime\":\"2027-01-1%T1%:%%:%%Z\"}],"
    "\"containerID\":\"################################################################\"}}\n";

static struct bytes pool = {.limit = BYTES_NO_LIMIT};
static uint64_t random_state;

static uint64_t next_random(void)
{
    random_state ^= random_state << 13; /* xorshift, Marsaglia 2003 */
    random_state ^= random_state >> 7;
    random_state ^= random_state << 17;
    return random_state;
}

static char random_between(char first, char last)
{
    return (char)(first + (int)(next_random() % (unsigned)(last - first + 1)));
}

static void append_random(void)
{
    const uint64_t bits = next_random();

    bytes_append(&pool, &bits, sizeof bits);
}

static void append_text(void)
{
    const char c = random_between(' ', '~');

    if (c != '"' && c != '\\')
        bytes_append_char(&pool, c);
}

static void append_pod(void)
{
    char application[12];

    for (size_t i = 0; i < sizeof application; i++)
        application[i] = random_between('a', 'z');
    for (const char *c = pod; *c != '\0'; c++) {
        if (*c == '#')
            bytes_append_char(&pool, "0123456789abcdef"[next_random() % 16]);
        else if (*c == '%')
            bytes_append_char(&pool, random_between('0', '5'));
        else if (*c == '*')
            bytes_append_char(&pool, random_between('a', 'z'));
        else if (*c == '&')
            bytes_append(&pool, application, sizeof application);
        else
            bytes_append_char(&pool, *c);
    }
}

void values_init(enum value_kind kind, size_t max_bytes)
{
    static void (*const append[])(void) = {
        [VALUES_RANDOM] = append_random, [VALUES_TEXT] = append_text, [VALUES_JSON] = append_pod};

    random_state = clock_random() | 1;
    while (pool.size < OFFSETS + max_bytes) {
        append[kind]();
        CHECK(!pool.overflow);
    }
}

struct view values_next(size_t size)
{
    static size_t offset;

    CHECK(OFFSETS + size <= pool.size);
    offset = (offset + STRIDE) % OFFSETS;
    return view_of(pool.data + offset, size);
}
