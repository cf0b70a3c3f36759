/* token.h -- the token by which a cluster knows its user: 32 random bytes in hexadecimal. */
#ifndef CTL_CLIENT_TOKEN_H
#define CTL_CLIENT_TOKEN_H

#include <stdbool.h>

#define TOKEN_DIGITS    64
#define TOKEN_SIZE      (TOKEN_DIGITS + 1) /* with the NUL */
#define TOKEN_HASH_SIZE 65                 /* SHA-256 in hexadecimal, with the NUL */

struct token {
    char text[TOKEN_SIZE];
    char hash[TOKEN_HASH_SIZE]; /* for the file of -users */
};

struct token token_new(void);
/* Whether a user with a token may have this name. */
bool token_is_user_name(const char *name);

/* Reads the first word of a file. Ends the process with EXIT_LOCAL_ERROR if the file cannot be
 * read, and with EXIT_USAGE if the word is no token. */
void token_read(const char *path, char token[TOKEN_SIZE]);

enum token_change {
    TOKEN_CHANGED,
    TOKEN_UNCHANGED, /* or the file is not a regular file, and so cannot be read twice */
    TOKEN_MISSING    /* the file is unreadable or has no token, as while it is being replaced */
};
/* Replaces `token` if the file now has a different one. */
enum token_change token_reread(const char *path, char token[TOKEN_SIZE]);

/* The file of -out: the first makes it, for its owner alone, and the second writes and closes it.
 * Both end the process if they fail. */
int token_file_create(const char *path);
void token_file_fill(const char *path, int fd, const char *token);

#endif
