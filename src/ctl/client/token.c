/* Tokens: a new one, and the files of -token-file and -out. */
#include "ctl/client/token.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "base/text_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

#define USER_NAME_SIGNS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.@"
#define WORD_SIZE       (TOKEN_SIZE + 1) /* so that a longer word does not pass for a token */

static bool is_token(const char *word)
{
    return strlen(word) == TOKEN_DIGITS && strspn(word, "0123456789abcdefABCDEF") == TOKEN_DIGITS;
}

static enum err read_first_word(const char *path, char word[WORD_SIZE], struct why *why)
{
    text_file_auto_t file = {};
    const enum err err = text_file_load(&file, path, TOKEN_FILE_MAX_BYTES, TEXT_FILE_STRICT, why);

    if (err == 0 && sscanf((const char *)file.text.data, "%65s", word) != 1)
        word[0] = '\0';
    return err;
}

void token_read(const char *path, char token[TOKEN_SIZE])
{
    char word[WORD_SIZE] = "";
    const bool path_is_token = strspn(path, "0123456789abcdef") == TOKEN_DIGITS;
    struct why why;
    const enum err err = read_first_word(path, word, &why);

    if (err != 0 && path_is_token) /* a token must not get into a log */
        errx(EXIT_USAGE, "-token-file takes a file, not the token: %s", why.text);
    if (err != 0)
        errx(err == ERR_MALFORMED || err == ERR_TOO_LONG ? EXIT_USAGE : EXIT_LOCAL_ERROR, "-token-file %s: %s", path,
             why.text);
    if (!is_token(word))
        errx(EXIT_USAGE, "-token-file %s does not begin with a token of %d hexadecimal digits", path, TOKEN_DIGITS);
    memcpy(token, word, TOKEN_SIZE);
}

enum token_change token_reread(const char *path, char token[TOKEN_SIZE])
{
    char word[WORD_SIZE] = "";
    struct stat file;

    if (stat(path, &file) == 0 && !S_ISREG(file.st_mode)) /* reading a pipe again could block */
        return TOKEN_UNCHANGED;
    if (read_first_word(path, word, NULL) != 0 || !is_token(word))
        return TOKEN_MISSING;
    if (strcmp(word, token) == 0)
        return TOKEN_UNCHANGED;
    memcpy(token, word, TOKEN_SIZE);
    return TOKEN_CHANGED;
}

/* An existing file stays, because it may have the only copy of a token that is in use. */
int token_file_create(const char *path)
{
    if (strcmp(path, "-") == 0)
        errx(EXIT_USAGE, "-out takes a file; without it the token is printed");
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    if (fd < 0 && errno == EEXIST)
        errx(EXIT_LOCAL_ERROR, "-out %s: File exists, and may contain a token that is in use: choose another name",
             path);
    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "-out %s", path);
    return fd;
}

/* The file has no line end, since some programs put all of it into their header. */
void token_file_fill(const char *path, int fd, const char *token)
{
    if (dprintf(fd, "%s", token) != TOKEN_DIGITS || fsync(fd) != 0) {
        warn("-out %s", path);
        unlink(path);
        exit(EXIT_LOCAL_ERROR);
    }
    close(fd);
}

struct token token_new(void)
{
    uint8_t random[TOKEN_DIGITS / 2];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct token token;

    if (getentropy(random, sizeof random) != 0)
        err(EXIT_LOCAL_ERROR, "getentropy");
    text_hex(token.text, random, sizeof random);
    SHA256((const uint8_t *)token.text, TOKEN_DIGITS, digest);
    text_hex(token.hash, digest, sizeof digest);
    return token;
}

bool token_is_user_name(const char *name)
{
    return strlen(name) <= USER_NAME_MAX && text_consists_of(name, USER_NAME_SIGNS);
}
