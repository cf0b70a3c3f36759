/* Standard output, of which no byte may be lost in silence, and the words for amounts. */
#include "ctl/io/output.h"

#include <err.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>

#include "ctl/io/exit_status.h"

void output_write(const struct bytes *data)
{
    if (data->size > 0)
        fwrite(data->data, 1, data->size, stdout);
    output_flush();
}

void output_flush(void)
{
    if (fflush(stdout) != 0 || ferror(stdout))
        err(EXIT_LOCAL_ERROR, "standard output");
}

struct output_text output_keys(uint64_t count)
{
    struct output_text out;

    snprintf(out.text, sizeof out.text, "%" PRIu64 " %s", count, output_keys_word((long)count));
    return out;
}

struct output_text output_size(uint64_t bytes)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    struct output_text out;
    double amount = (double)bytes;
    size_t unit = 0;

    while (amount >= 1024) {
        amount /= 1024;
        unit++;
    }
    snprintf(out.text, sizeof out.text, "%.*f %s", unit == 0 ? 0 : 1, amount, units[unit]);
    return out;
}

struct output_text output_time(uint64_t seconds)
{
    static const struct {
        uint64_t seconds;
        char letter;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    struct output_text out = {"0s"};
    size_t length = 0;

    for (size_t i = 0; i < countof(units); i++) {
        const uint64_t count = seconds / units[i].seconds;

        seconds %= units[i].seconds;
        if (count > 0)
            length +=
                (size_t)snprintf(out.text + length, sizeof out.text - length, "%" PRIu64 "%c", count, units[i].letter);
    }
    return out;
}
