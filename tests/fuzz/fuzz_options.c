/* Command line and environment: the parser accepts any words, or refuses them with one line that
 * says why. Each word of the input ends with a line feed. The words before an empty one are the
 * environment; then comes argv[0]. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "cmd/options/options.h"
#include "fuzz.h"

#define WORDS_MAX 64

/* Splits *rest into words, up to the next empty line or the end. */
static int take_words(char **rest, char **words)
{
    int count = 0;

    while (**rest != '\0' && count < WORDS_MAX) {
        char *word = *rest;
        size_t length = strcspn(word, "\n");

        *rest += length + (word[length] == '\n');
        word[length] = '\0';
        if (length == 0)
            break;
        words[count++] = word;
    }
    words[count] = NULL;
    return count;
}

static void check_text(const char *text)
{
    CHECK(text == NULL || strlen(text) < 1u << 20);
}

static void check_taken(const struct options *o)
{
    check_text(o->host);
    check_text(o->bind);
    check_text(o->client_bind);
    check_text(o->join);
    check_text(o->name);
    check_text(o->record);
    check_text(o->secret);
    check_text(o->datadir);
    check_text(o->cluster);
    check_text(o->unknown_variables);
    CHECK(o->port <= UINT16_MAX);
    CHECK(o->peer_port <= UINT16_MAX);
    CHECK(o->admin_port <= UINT16_MAX);
    CHECK(o->log_level <= LOG_LEVEL_TRACE);
    CHECK(o->log_format <= LOG_FORMAT_JSON);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct options o;
    char **const before = environ;
    char *words[WORDS_MAX + 1], *argv[WORDS_MAX + 1];
    char *text = xmalloc(size + 1), *rest = text;
    struct why why = {};
    int argc;
    enum err err;

    if (size > 0)
        memcpy(text, data, size);
    text[size] = '\0';
    take_words(&rest, words);
    argc = take_words(&rest, argv);
    if (argc > 0) {
        environ = words;
        err = options_parse(argc, argv, &o, &why);
        environ = before;
        CHECK(err == 0 || err == ERR_INVALID);
        if (err == 0)
            check_taken(&o);
        else
            CHECK(why.text[0] != '\0');
    }
    free(text);
    return 0;
}
