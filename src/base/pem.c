#include "base/pem.h"

#include <openssl/pem.h>
#include <openssl/x509.h>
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
    BIO *in = pem_new_reader(block);
    char *name = NULL, *header = NULL;
    unsigned char *der = NULL;
    long size = 0;
    bool decodes;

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

bool pem_find_corruption(struct view text, struct why *why)
{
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

enum err pem_load(struct text_file *f, const char *path, struct why *why)
{
    return text_file_load(f, path, PEM_FILE_MAX_BYTES, TEXT_FILE_OR_BYTES, why);
}

bool pem_load_regular(struct text_file *f, const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && pem_load(f, path, NULL) == 0;
}

BIO *pem_new_reader(struct view text)
{
    BIO *in = BIO_new_mem_buf(text.size > 0 ? (const void *)text.data : "", (int)text.size);

    CHECK_ALLOC(in != NULL);
    return in;
}
