/* libcurl opens these files only when a server has answered, and blames the connection for them. */
#include "ctl/args/tls_files.h"

#include <err.h>
#include <errno.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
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

static FILE *open_regular(const char *option, const char *path)
{
    FILE *file = NULL;

    if (!S_ISREG(check_readable(option, path).st_mode))
        errx(EXIT_LOCAL_ERROR, "%s %s must be a regular file, since each request reads it", option, path);
    file = fopen(path, "re");
    if (file == NULL)
        err(EXIT_LOCAL_ERROR, "%s %s", option, path);
    return file;
}

static void check_intact(const char *option, const char *path)
{
    struct why corruption;

    if (pem_find_corruption(path, &corruption))
        errx(EXIT_LOCAL_ERROR, "%s %s: %s", option, path, corruption.text);
}

static void check_pair(const char *cert_file, const char *key_file)
{
    static char no_password[] = ""; /* OpenSSL would ask at the terminal */
    FILE *file = open_regular("-cert", cert_file);
    X509 *certificate = PEM_read_X509(file, NULL, NULL, no_password);

    /* A file that contains both is opened only once, because a renewal may replace it. */
    if (key_file != NULL && strcmp(key_file, cert_file) != 0) {
        fclose(file);
        file = open_regular("-key", key_file);
    }
    CHECK(fseek(file, 0, SEEK_SET) == 0); /* it is a regular file */
    EVP_PKEY *key = PEM_read_PrivateKey(file, NULL, NULL, no_password);
    const bool has_certificate = certificate != NULL, has_key = key != NULL;
    const bool matches = has_certificate && has_key && X509_check_private_key(certificate, key) == 1;

    X509_free(certificate);
    EVP_PKEY_free(key);
    fclose(file);
    if (!has_certificate || !has_key)
        check_intact("-cert", cert_file);
    if (!has_key && key_file != NULL)
        check_intact("-key", key_file);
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
