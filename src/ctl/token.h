/* token.h -- the token by which a cluster knows its user: 32 random bytes in hexadecimal. */
#ifndef CTL_TOKEN_H
#define CTL_TOKEN_H

#define TOKEN_DIGITS 64
#define TOKEN_SIZE   (TOKEN_DIGITS + 1) /* with the NUL */

/* Reads the first word of a file. Ends the process with EXIT_LOCAL_ERROR if the file cannot be
 * read, and with EXIT_USAGE if the word is no token. */
void token_read(const char *path, char token[TOKEN_SIZE]);

#endif
