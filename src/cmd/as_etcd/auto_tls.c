#include "cmd/as_etcd/auto_tls.h"

#include <time.h>
#include <unistd.h>

#include "base/logger.h"
#include "net/self_signed.h"
#include "net/tls.h"

#define DAYS_PER_YEAR 365

void auto_tls_select(struct auto_tls *a, const char *etcd_dir, struct options *o)
{
    a->cert = path_add(etcd_dir, "/fixtures/client/cert.pem");
    a->key = path_add(etcd_dir, "/fixtures/client/key.pem");
    o->tls_cert = a->cert.text;
    o->tls_key = a->key.text;
    o->generates_tls_cert = access(a->cert.text, F_OK) != 0 || access(a->key.text, F_OK) != 0;
}

/* Files that cannot be loaded are kept, and the start reports the error. */
static bool has_expired(const struct auto_tls *a)
{
    const struct tls_files files = {.certificate = a->cert.text, .key = a->key.text, .allows_exposed_key = true};
    struct tls_context *tls = NULL;

    if (tls_context_new(&files, &tls, NULL) != 0)
        return false;
    const int64_t end_s = tls_context_expiry(tls);
    tls_context_free(tls);
    return end_s <= time(NULL);
}

static void list_hosts(const struct options *o, struct bytes *out)
{
    bytes_printf(out, "%s,localhost,127.0.0.1", o->host);
    for (unsigned i = 0; i < o->endpoint_count; i++)
        if (o->endpoints[i].address.host[0] != '\0')
            bytes_printf(out, ",%s", o->endpoints[i].address.host);
    bytes_append_char(out, '\0');
}

/* The certificate is removed first and written last, so a crash cannot pair it with a new key. */
static enum err save(const struct auto_tls *a, const struct bytes *cert, const struct bytes *key, struct why *why)
{
    const struct path directory = path_parent(a->cert.text);
    enum err err = dir_make_with_parents(directory.text, why);

    if (err != 0)
        return err;
    err = file_remove(a->cert.text);
    if (err == 0)
        err = file_replace(a->key.text, key->data, key->size);
    if (err == 0)
        err = file_replace(a->cert.text, cert->data, cert->size);
    return file_explain(why, err, "write the certificate of --auto-tls to", directory.text);
}

enum err auto_tls_generate(const struct auto_tls *a, const struct options *o, struct why *why)
{
    bytes_auto_t hosts = {.limit = BYTES_NO_LIMIT}, cert = {.limit = BYTES_NO_LIMIT}, key = {.limit = BYTES_NO_LIMIT};
    struct self_signed generated;

    if (a->cert.text[0] == '\0')
        return 0;
    if (!o->generates_tls_cert && !has_expired(a))
        return 0;
    list_hosts(o, &hosts);
    self_signed_init(&generated, (const char *)hosts.data, (unsigned)a->years * DAYS_PER_YEAR);
    self_signed_write_certificate(&generated, &cert);
    self_signed_write_key(&generated, &key);
    self_signed_clear(&generated);
    const enum err err = save(a, &cert, &key, why);
    if (err == 0)
        log_info("generated a self-signed certificate: file=%s", a->cert.text);
    return err;
}
