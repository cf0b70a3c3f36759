/* Runs a fuzz target with its committed corpus: each input, each prefix of it, and each byte of it
 * changed. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"

#ifndef VARIED_MAX      /* a slow target says less */
#define VARIED_MAX 1024 /* bytes of an input whose changes are tried */
#endif

static unsigned long runs;
static const uint8_t *running; /* the input that is tried */
static size_t running_size;

/* A check failed: says which input did it, as scripts/soak/fuzz.sh repeat and a corpus take it. */
static void print_input(int signal)
{
    fprintf(stderr, "the input was: ");
    for (size_t i = 0; i < running_size; i++)
        fprintf(stderr, "%02x", running[i]);
    fprintf(stderr, "\n");
    raise(signal); /* which ends the process now */
}

/* In memory of just that size, so that a sanitizer sees a step over its end. */
static void run(const uint8_t *data, size_t size)
{
    uint8_t *copy = malloc(size + (size == 0));

    if (copy == NULL)
        abort();
    memcpy(copy, data, size);
    running = copy;
    running_size = size;
    LLVMFuzzerTestOneInput(copy, size);
    free(copy);
    runs++;
}

static void run_variations(uint8_t *data, size_t size)
{
    static const uint8_t changes[] = {0x01, 0x80};
    size_t varied = size < VARIED_MAX ? size : VARIED_MAX;

    run(data, size);
    for (size_t at = 0; at < varied; at++) {
        uint8_t before = data[at];

        run(data, at);
        for (size_t i = 0; i < sizeof changes; i++) {
            data[at] = before ^ changes[i];
            run(data, size);
        }
        data[at] = before;
    }
}

/* Two hexadecimal digits a byte, in place. False: it is no such line. */
static bool decode_line(char *line, size_t *size)
{
    size_t digits = strspn(line, "0123456789abcdef");

    if (digits % 2 != 0 || (line[digits] != '\n' && line[digits] != '\0'))
        return false;
    for (size_t i = 0; i < digits / 2; i++) {
        char pair[3] = {line[2 * i], line[2 * i + 1], '\0'};

        line[i] = (char)strtoul(pair, NULL, 16);
    }
    *size = digits / 2;
    return true;
}

static int run_corpus(const char *path)
{
    FILE *f = fopen(path, "r");
    char *line = NULL;
    size_t room = 0, size = 0;
    unsigned inputs = 0;
    bool good = f != NULL;

    if (f == NULL)
        fprintf(stderr, "%s: %s\n", path, strerror(errno));
    while (good && getline(&line, &room, f) > 0) {
        if (line[0] == '#')
            continue;
        good = decode_line(line, &size);
        if (good)
            run_variations((uint8_t *)line, size);
        else
            fprintf(stderr, "%s: this is no input: %s", path, line);
        inputs++;
    }
    free(line);
    if (f != NULL)
        fclose(f);
    printf("%s: %u inputs, %lu runs\n", path, inputs, runs);
    return good && inputs > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* The corpus is the argument, or the one of this program's name: fuzz_message has
 * corpus/message. */
int main(int argc, char **argv)
{
    const char *top = getenv("top_srcdir");
    const char *name = strstr(argv[0], "fuzz_");
    char path[4096];

    sigaction(SIGABRT, &(struct sigaction){.sa_handler = print_input, .sa_flags = (int)SA_RESETHAND}, NULL);
    if (argc > 1)
        return run_corpus(argv[1]);
    if (name == NULL)
        return EXIT_FAILURE;
    snprintf(path, sizeof path, "%s/tests/fuzz/corpus/%s", top == NULL ? "." : top, name + strlen("fuzz_"));
    return run_corpus(path);
}
