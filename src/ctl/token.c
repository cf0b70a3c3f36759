/* Tokens: the file of -token-file, and the subcommand token, which makes one. */
#include "ctl/token.h"

#include <err.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "ctl/ctl.h"
#include "ctl/exit_status.h"

#define USER_NAME_MAX   63
#define USER_NAME_SIGNS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.@"

static bool is_token(const char *word)
{
    return strlen(word) == TOKEN_DIGITS && strspn(word, "0123456789abcdefABCDEF") == TOKEN_DIGITS;
}

void token_read(const char *path, char token[TOKEN_SIZE])
{
    char word[TOKEN_SIZE + 1] = ""; /* one more, so that a longer word does not pass for a token */
    bool path_is_token = strspn(path, "0123456789abcdef") == TOKEN_DIGITS;
    FILE *file = fopen(path, "r");

    if (file == NULL && path_is_token) /* a token must not get into a log */
        err(EXIT_USAGE, "-token-file takes a file, not the token");
    if (file == NULL)
        err(EXIT_USAGE, "-token-file %s", path);
    /* The first fscanf skips the mark if an editor has written one. */
    bool has_word = fscanf(file, TEXT_BYTE_ORDER_MARK) != EOF && fscanf(file, "%65s", word) == 1;
    fclose(file);
    if (!has_word || !is_token(word))
        errx(EXIT_USAGE, "-token-file %s does not begin with a token of %d hexadecimal digits", path, TOKEN_DIGITS);
    memcpy(token, word, TOKEN_SIZE);
}

int run_token(struct ctl *ctl)
{
    const char *name = ctl->args.operands[0];
    uint8_t random[TOKEN_DIGITS / 2];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    char token[TOKEN_SIZE];
    char hash[2 * SHA256_DIGEST_LENGTH + 1];

    if (strlen(name) > USER_NAME_MAX || strspn(name, USER_NAME_SIGNS) != strlen(name))
        errx(EXIT_USAGE, "a name has up to %d letters, digits and -_.@", USER_NAME_MAX);
    if (getentropy(random, sizeof random) != 0)
        err(EXIT_LOCAL_ERROR, "getentropy");
    text_hex(token, random, sizeof random);
    SHA256((const uint8_t *)token, TOKEN_DIGITS, digest);
    text_hex(hash, digest, sizeof digest);
    if (ctl->args.json)
        printf("{\"token\":\"%s\",\"line\":\"%s - sha256:%s\"}\n", token, name, hash);
    else
        printf("%s\n%s - sha256:%s\n", token, name, hash);
    return EXIT_DONE;
}
