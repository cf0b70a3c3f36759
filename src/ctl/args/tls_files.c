/* libcurl opens these files only when a server has answered, and blames the connection for them. */
#include "ctl/args/tls_files.h"

#include <err.h>
#include <errno.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/pem.h"
#include "ctl/io/exit_status.h"

static struct stat check_readable(const char *option, const char *path)
{
    struct stat file;

    if (access(path, R_OK) != 0 || stat(path, &file) != 0)
        err(EXIT_LOCAL_ERROR, "%s %s", option, path);
    if (S_ISDIR(file.st_mode))
        errx(EXIT_LOCAL_ERROR, "%s %s: %s", option, path, strerror(EISDIR));
    return file;
}

static void load_regular(struct text_file *f, const char *option, const char *path)
{
    struct why why;

    if (!S_ISREG(check_readable(option, path).st_mode))
        errx(EXIT_LOCAL_ERROR, "%s %s must be a regular file, since each request reads it", option, path);
    if (pem_load(f, path, &why) != 0)
        errx(EXIT_LOCAL_ERROR, "%s %s: %s", option, path, why.text);
}

static void check_intact(const char *option, const char *path, struct view text)
{
    struct why corruption;

    if (pem_find_corruption(text, &corruption))
        errx(EXIT_LOCAL_ERROR, "%s %s: %s", option, path, corruption.text);
}

static void check_pair(const char *cert_file, const char *key_file)
{
    static char no_password[] = ""; /* OpenSSL would ask at the terminal */
    /* A file that contains both is read only once, because a renewal may replace it. */
    const bool is_one_file = key_file == NULL || strcmp(key_file, cert_file) == 0;
    text_file_auto_t first = {}, second = {};

    load_regular(&first, "-cert", cert_file);
    if (!is_one_file)
        load_regular(&second, "-key", key_file);
    BIO *certificate_in = pem_new_reader(first.text), *key_in = pem_new_reader(is_one_file ? first.text : second.text);
    X509 *certificate = PEM_read_bio_X509(certificate_in, NULL, NULL, no_password);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(key_in, NULL, NULL, no_password);
    const bool has_certificate = certificate != NULL, has_key = key != NULL;
    const bool matches = has_certificate && has_key && X509_check_private_key(certificate, key) == 1;

    X509_free(certificate);
    EVP_PKEY_free(key);
    BIO_free(certificate_in);
    BIO_free(key_in);
    if (!has_certificate || !has_key)
        check_intact("-cert", cert_file, first.text);
    if (!has_key && !is_one_file)
        check_intact("-key", key_file, second.text);
    if (!has_certificate)
        errx(EXIT_LOCAL_ERROR, "-cert %s contains no PEM certificate: convert it with openssl x509", cert_file);
    if (!has_key && key_file == NULL)
        errx(EXIT_LOCAL_ERROR, "-cert %s contains no unencrypted private key: specify the key file with -key",
             cert_file);
    if (!has_key)
        errx(EXIT_LOCAL_ERROR, "-key %s contains no unencrypted PEM key: convert it with openssl pkey", key_file);
    if (!matches)
        errx(EXIT_LOCAL_ERROR, "the private key does not match the first certificate in -cert %s: check -key",
             cert_file);
}

void tls_files_check(const struct client_options *o)
{
    if (o->key_file != NULL && o->cert_file == NULL)
        errx(EXIT_USAGE, "-key requires -cert");
    if (o->ca_file != NULL)
        (void)check_readable("-ca", o->ca_file);
    if (o->cert_file != NULL)
        check_pair(o->cert_file, o->key_file);
}
