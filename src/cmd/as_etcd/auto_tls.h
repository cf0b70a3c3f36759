/* auto_tls.h -- the certificate of --auto-tls. Its files are where etcd keeps its own, so a client
 * that has pinned etcd's certificate keeps working after a takeover, and after a return to etcd. */
#ifndef CMD_AS_ETCD_AUTO_TLS_H
#define CMD_AS_ETCD_AUTO_TLS_H

#include "base/err.h"
#include "base/options.h"
#include "store/disk/file.h"

struct auto_tls {
    struct path cert, key; /* empty without --auto-tls */
    uint64_t years;        /* the validity of a new certificate */
};

/* Makes the files within `etcd_dir` the server's certificate and key. Changes no files. */
void auto_tls_select(struct auto_tls *a, const char *etcd_dir, struct options *o);
/* Generates the selected files, if one is missing or the certificate has expired. */
enum err auto_tls_generate(const struct auto_tls *a, const struct options *o, struct why *why);

#endif
