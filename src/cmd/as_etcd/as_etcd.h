/* as_etcd.h -- starts raftd with etcd's command line, environment or configuration file.
 *
 * The flags are translated into the options of an ordinary server. Its data directory is a
 * subdirectory of etcd's, which may be a mount point and may still contain etcd's own files. */
#ifndef CMD_AS_ETCD_AS_ETCD_H
#define CMD_AS_ETCD_AS_ETCD_H

#include <limits.h>

#include "base/options.h"
#include "cmd/as_etcd/flags.h"
#include "cmd/as_etcd/member_dir.h"
#include "store/disk/file.h"

/* The options point into this struct, so it must outlive the server. */
struct as_etcd {
    struct flags flags;
    char etcd_dir[PATH_MAX];
    struct member_dir dir;
    int dir_err; /* the result of member_dir_inspect */
    struct why dir_why;
    struct endpoint endpoints[OPTIONS_ENDPOINTS_MAX];
    struct address client, peer, peer_listen;
    char peer_url[sizeof "https://" + ADDRESS_MAX];
    char members[OPTIONS_JOIN_MAX];
    bool has_http_peer_url, has_https_peer_url;
    bool is_restored;     /* raftd restore created the member */
    struct bytes ignored; /* the flags that have no effect, each preceded by a space */
};

/* Returns etcd's arguments within argv, or NULL if the program was not started as etcd. */
char **as_etcd_arguments(int argc, char **argv);
struct as_etcd *as_etcd_new(void);
void as_etcd_free(struct as_etcd *e);
/* Like options_parse, for etcd's arguments. Changes no files. */
int as_etcd_parse(struct as_etcd *e, char *const *words, struct options *o, struct why *why);
void as_etcd_print_help(void);
void as_etcd_print_version(void);
/* Logs the settings that have no effect. It then sets stale data aside, takes over etcd's data,
 * creates the marker and carries out --force-new-cluster. If o->check is set, it only verifies
 * that etcd's files do not conflict with raftd's data. */
int as_etcd_prepare(const struct as_etcd *e, const struct options *o, struct why *why);

/* The steps of as_etcd_parse, in translate.c and urls.c. */
int as_etcd_translate(struct as_etcd *e, struct options *o, struct why *why);
int as_etcd_translate_urls(struct as_etcd *e, struct options *o, struct why *why);

/* Like member_dir_find_data, but prints the warning on stderr. The offline commands use this. */
struct path as_etcd_find_datadir(const char *path);

#endif
