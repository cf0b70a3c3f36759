/* token.h -- the token that identifies a user to a cluster: 32 random bytes in hexadecimal. */
#ifndef CTL_CLIENT_TOKEN_H
#define CTL_CLIENT_TOKEN_H

#define TOKEN_DIGITS    64
#define TOKEN_SIZE      (TOKEN_DIGITS + 1) /* with the NUL */
#define TOKEN_HASH_SIZE 65                 /* SHA-256 in hexadecimal, with the NUL */

struct token {
    char text[TOKEN_SIZE];
    char hash[TOKEN_HASH_SIZE]; /* the token's hash, which goes in the users file */
};

struct token token_new(void);
/* Returns whether the name is valid for a user with a token. */
bool token_is_user_name(const char *name);

/* Reads a token from the first word of a file. Exits with EXIT_LOCAL_ERROR if the file cannot be
 * read, or with EXIT_USAGE if the word is not a token. */
void token_read(const char *path, char token[TOKEN_SIZE]);

enum token_change {
    TOKEN_CHANGED,
    TOKEN_UNCHANGED, /* the token is the same, or the file cannot be reread (as with a pipe) */
    TOKEN_MISSING    /* the file is unreadable or has no token, as while it is being replaced */
};
/* Replaces `token` if the file now has a different one. */
enum token_change token_reread(const char *path, char token[TOKEN_SIZE]);

/* token_file_create creates a new file for a token, accessible only to its owner, and returns its
 * descriptor. token_file_fill writes the token to that descriptor, and closes it. Both exit on
 * failure. */
int token_file_create(const char *path);
void token_file_fill(const char *path, int fd, const char *token);

#endif
