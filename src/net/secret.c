#include "net/secret.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/logger.h"
#include "base/text.h"
#include "base/text_file.h"

/* HMAC-SHA256 of `first` and the parts after it. */
static void hmac(struct view key, struct view first, const struct iovec *parts, int count, uint8_t out[SECRET_KEY_SIZE])
{
    OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, (char[]){"SHA256"}, 0),
                           OSSL_PARAM_construct_end()};
    EVP_MAC *method = EVP_MAC_fetch(NULL, "HMAC", NULL);
    EVP_MAC_CTX *ctx = method == NULL ? NULL : EVP_MAC_CTX_new(method);
    size_t made = 0;

    CHECK_ALLOC(ctx != NULL && EVP_MAC_init(ctx, key.data, key.size, params) == 1);
    CHECK_ALLOC(EVP_MAC_update(ctx, first.data, first.size) == 1);
    for (int i = 0; i < count; i++)
        CHECK_ALLOC(parts[i].iov_len == 0 || EVP_MAC_update(ctx, parts[i].iov_base, parts[i].iov_len) == 1);
    CHECK_ALLOC(EVP_MAC_final(ctx, out, &made, SECRET_KEY_SIZE) == 1);
    CHECK(made == SECRET_KEY_SIZE);
    EVP_MAC_CTX_free(ctx);
    EVP_MAC_free(method);
}

/* ---- the file ---- */

/* A secret may consist of any bytes, and the text ends at the first NUL. */
static enum err read_text(int fd, const char *path, struct text_file *out, struct why *why)
{
    struct stat stat;
    struct why cause;

    if (fd < 0 || fstat(fd, &stat) != 0)
        return why_set(why, err_from_errno(errno), "the secret %s cannot be read: %s", path,
                       err_text(err_from_errno(errno)));
    if (!S_ISREG(stat.st_mode))
        return why_set(why, ERR_INVALID, "the secret %s is not a regular file", path);
    /* The group may read, since Kubernetes and systemd hand a secret over with mode 0440. */
    if ((stat.st_mode & (S_IWGRP | S_IRWXO)) != 0)
        return why_set(why, ERR_PERMISSION, "other users can read or change the secret %s: chmod 600 %s", path, path);
    if (text_file_read(out, fd, SECRET_FILE_MAX_BYTES - 1, TEXT_FILE_OR_BYTES, &cause) != 0)
        return why_set(why, ERR_INVALID, "the secret %s cannot be read: %s", path, cause.text);
    /* UTF-16 without a mark would otherwise be reported as a short secret. */
    if (memchr(out->text.data, '\0', MIN(out->text.size, 2)) != NULL)
        return why_set(why, ERR_INVALID, "the secret %s cannot be read: " UNICODE_NOT_TEXT, path);
    return 0;
}

/* Derives a key of fixed size, for this purpose only, from the text of a secret. */
static void make_key(const char *text, uint8_t out[SECRET_KEY_SIZE])
{
    static const char purpose[] = "raftd members 1";

    hmac(view_of_text(text), view_of(purpose, sizeof purpose), NULL, 0, out);
}

static enum err take_line(const char *path, char *line, struct secret *out, struct why *why)
{
    static const char blanks[] = " \t";
    size_t length = strlen(line);

    while (length > 0 && strchr(blanks, line[length - 1]) != NULL)
        line[--length] = '\0';
    /* Comments and the lines around a PEM key are publicly known, and must never count as a
     * secret. */
    if (length == 0 || line[strspn(line, blanks)] == '#' || strncmp(line, "-----", 5) == 0)
        return 0;
    if (length < SECRET_TEXT_MIN || length > SECRET_TEXT_MAX)
        return why_set(why, ERR_INVALID,
                       "a secret must have %u to %u characters, but one in %s has %zu: generate a secret with openssl "
                       "rand -hex 32",
                       SECRET_TEXT_MIN, SECRET_TEXT_MAX, path, length);
    if (out->count == SECRET_KEYS_MAX)
        return why_set(why, ERR_INVALID, "%s has more than %u secrets: remove the oldest", path, SECRET_KEYS_MAX);
    if (strchr(" \t\"'", *line) != NULL)
        log_warn("a secret begins with a blank or a quote, which is part of it and must be so at every member: file=%s",
                 path);
    make_key(line, out->keys[out->count++]);
    return 0;
}

static enum err take_lines(const char *path, char *rest, struct secret *out, struct why *why)
{
    enum err err = 0;

    while (rest != NULL && err == 0)
        err = take_line(path, strsep(&rest, "\r\n"), out, why);
    if (err == 0 && out->count == 0)
        err = why_set(why, ERR_INVALID, "there is no secret in %s: generate a secret with openssl rand -hex 32", path);
    return err;
}

enum err secret_load(const char *path, struct secret *out, struct why *why)
{
    text_file_auto_t file = {};
    struct secret found = {};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    enum err err = read_text(fd, path, &file, why);

    if (err == 0)
        err = take_lines(path, (char *)file.buffer.data, &found, why);
    if (err == 0)
        *out = found;
    if (fd >= 0)
        (void)close(fd);
    return err;
}

/* ---- MACs ---- */

void nonce_make(uint8_t out[NONCE_SIZE])
{
    codec_put_u64(out, clock_random());
    codec_put_u64(out + 8, clock_random());
}

void mac_begin(struct mac *m, const uint8_t key[SECRET_KEY_SIZE], const struct nonces *n, enum mac_side side)
{
    uint8_t input[1 + 2 * NONCE_SIZE] = {(uint8_t)side};

    memcpy(input + 1, n, sizeof *n);
    hmac(view_of(key, SECRET_KEY_SIZE), view_of(input, sizeof input), NULL, 0, m->key);
    m->number = 0;
}

void mac_make(struct mac *m, const struct iovec *parts, int count, uint8_t out[MAC_SIZE])
{
    uint8_t number[8], whole[SECRET_KEY_SIZE];

    codec_put_u64(number, m->number++);
    hmac(view_of(m->key, sizeof m->key), view_of(number, sizeof number), parts, count, whole);
    memcpy(out, whole, MAC_SIZE);
}

bool mac_matches(struct mac *m, const struct iovec *parts, int count, const uint8_t mac[MAC_SIZE])
{
    uint8_t expected[MAC_SIZE];

    mac_make(m, parts, count, expected);
    return CRYPTO_memcmp(expected, mac, MAC_SIZE) == 0;
}

/* ---- requests ---- */

static bool nonce_parse(struct view text, uint8_t out[NONCE_SIZE])
{
    char digits[NONCE_TEXT_MAX];

    if (text_copy(digits, sizeof digits, text) != 0)
        return false;
    if (strspn(digits, "0123456789abcdef") != 2 * NONCE_SIZE)
        return false;
    return OPENSSL_hexstr2buf_ex(out, NONCE_SIZE, NULL, digits, '\0') == 1;
}

/* Writes "NONCE MAC". */
static void sign(const uint8_t key[SECRET_KEY_SIZE], const uint8_t nonce[NONCE_SIZE],
                 const struct authenticated_request *r, char out[REQUEST_MAC_MAX])
{
    bytes_auto_t text = {.limit = r->method.size + r->target.size + r->body.size + 3};
    struct mac m;
    uint8_t made[MAC_SIZE];
    struct nonces nonces = {};

    memcpy(nonces.called, nonce, NONCE_SIZE);
    /* Neither method nor target contains a blank. */
    bytes_append(&text, r->method.data, r->method.size);
    bytes_printf(&text, " %.*s ", (int)r->target.size, (const char *)r->target.data);
    bytes_append(&text, r->body.data, r->body.size);
    CHECK(!text.overflow);
    mac_begin(&m, key, &nonces, MAC_REQUEST);
    mac_make(&m, &(struct iovec){text.data, text.size}, 1, made);
    OPENSSL_cleanse(&m, sizeof m);
    text_hex(out, nonce, NONCE_SIZE);
    out[2 * NONCE_SIZE] = ' ';
    text_hex(out + 2 * NONCE_SIZE + 1, made, sizeof made);
}

enum err request_mac_make(const struct secret *secret, struct view nonce, const struct authenticated_request *r,
                          char out[REQUEST_MAC_MAX])
{
    uint8_t given[NONCE_SIZE];

    if (secret->count == 0 || !nonce_parse(nonce, given))
        return ERR_MALFORMED;
    sign(secret->keys[0], given, r, out);
    return 0;
}

bool request_mac_matches(const struct secret *secret, struct view mac, const struct authenticated_request *r,
                         uint8_t nonce[NONCE_SIZE])
{
    char expected[REQUEST_MAC_MAX];

    if (mac.size != REQUEST_MAC_MAX - 1 || !nonce_parse(view_of(mac.data, 2 * NONCE_SIZE), nonce))
        return false;
    for (unsigned i = 0; i < secret->count; i++) {
        sign(secret->keys[i], nonce, r, expected);
        if (CRYPTO_memcmp(expected, mac.data, mac.size) == 0)
            return true;
    }
    return false;
}
