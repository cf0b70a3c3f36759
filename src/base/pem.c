#include "base/pem.h"

#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/text.h"

#define BEGIN "-----BEGIN"
#define END   "-----END"

static bool is_certificate(const unsigned char *der, long size)
{
    X509 *x = d2i_X509(NULL, &der, size);
    const bool decodes = x != NULL;

    X509_free(x);
    return decodes;
}

static bool is_whole(struct view block)
{
    BIO *in = BIO_new_mem_buf(block.data, (int)block.size);
    char *name = NULL, *header = NULL;
    unsigned char *der = NULL;
    long size = 0;
    bool decodes;

    CHECK_ALLOC(in != NULL);
    decodes = PEM_read_bio(in, &name, &header, &der, &size) == 1;
    if (decodes && strcmp(name, PEM_STRING_X509) == 0)
        decodes = is_certificate(der, size);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_clear_free(der, (size_t)size);
    BIO_free(in);
    return decodes;
}

static const uint8_t *find(struct view text, const char *word)
{
    return memmem(text.data, text.size, word, strlen(word));
}

/* `text` begins with a block, which reaches to the next one. */
static struct view first_block(struct view text)
{
    const uint8_t *next = find(view_of(text.data + 1, text.size - 1), BEGIN);

    return view_of(text.data, next != NULL ? (size_t)(next - text.data) : text.size);
}

/* The corruption that begins in the first line of `text`; NULL: none. */
static const char *corruption_at(struct view text)
{
    struct view rest = text;
    const struct view line = text_cut(&rest, '\n');

    if (view_starts_with(line, view_of_text(END)) && find(line, BEGIN) != NULL)
        return "lacks a newline before " BEGIN ": add one";
    if (view_starts_with(line, view_of_text(BEGIN)) && !is_whole(first_block(text)))
        return "begins a certificate or key that is truncated or corrupt: copy it again, or remove it";
    return NULL;
}

static bool search(struct view text, struct why *why)
{
    (void)text_skip(&text, TEXT_BYTE_ORDER_MARK);
    for (unsigned line = 1; text.size > 0; line++) {
        const char *corruption = corruption_at(text);

        if (corruption != NULL) {
            why_printf(why, "line %u %s", line, corruption);
            return true;
        }
        (void)text_cut(&text, '\n');
    }
    return false;
}

bool pem_find_corruption(const char *path, struct why *why)
{
    struct stat st;
    FILE *file = NULL;
    uint8_t *text = NULL;
    bool is_corrupt;

    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > PEM_SEARCHED_BYTES_MAX)
        return false;
    file = fopen(path, "re");
    if (file == NULL)
        return false;
    text = xcalloc(1, (size_t)st.st_size + 1);
    is_corrupt = search(view_of(text, fread(text, 1, (size_t)st.st_size, file)), why);
    explicit_bzero(text, (size_t)st.st_size); /* it may have a key */
    free(text);
    fclose(file);
    return is_corrupt;
}
