/* as_etcd.h -- starts raftd with etcd's command line, environment or configuration file. */
#ifndef CMD_AS_ETCD_AS_ETCD_H
#define CMD_AS_ETCD_AS_ETCD_H

#include <limits.h>

#include "base/err.h"
#include "base/options.h"
#include "cmd/as_etcd/auto_tls.h"
#include "cmd/as_etcd/flags.h"
#include "cmd/start/survey.h"
#include "store/disk/file.h"
#include "wire/limits.h"

/* The state of a start as etcd. The server's struct options points into this struct, so this struct
 * must outlive the server. */
struct as_etcd {
    struct flags flags;
    char etcd_dir[PATH_MAX];
    struct start_survey survey;
    struct endpoint endpoints[OPTIONS_ENDPOINTS_MAX];
    struct address client, peer, peer_listen;
    struct address peer_listeners[OPTIONS_ENDPOINTS_MAX];
    char name[MEMBER_NAME_MAX], flag_peer[ADDRESS_MAX];
    char peer_url[sizeof "https://" + ADDRESS_MAX];
    char members[OPTIONS_JOIN_MAX];
    bool has_http_peer_url, has_https_peer_url;
    struct auto_tls auto_tls;
    struct why warning;   /* flags.warnings, as the message of a condition */
    struct bytes ignored; /* the flags that have no effect, each preceded by a space */
};

/* Returns etcd's arguments within argv, or NULL if the program was not started as etcd. */
char **as_etcd_arguments(int argc, char **argv);
struct as_etcd *as_etcd_new(void);
void as_etcd_free(struct as_etcd *e);
/* Parses etcd's arguments `words`, and translates them into the server's options, *o. Changes no
 * files. */
enum err as_etcd_parse(struct as_etcd *e, char *const *words, struct options *o, struct why *why);
/* Returns whether the parsed flags make etcd accept only JWTs that another service signs. raftd
 * starts with such flags, and AS_ETCD_FOREIGN_JWTS describes the consequence. */
bool as_etcd_only_verifies_jwts(const struct as_etcd *e);
#define AS_ETCD_FOREIGN_JWTS                                                                                           \
    "--auth-token has a pub-key but no priv-key, and raftd rejects JWTs that another service signs; give those "       \
    "clients passwords or client certificates, and remove the flag"
void as_etcd_print_help(void);
void as_etcd_print_version(void);
/* Logs the settings that have no effect, and carries out steps 1 and 2 of the plan and any takeover
 * (etcd_takeover.h). With o->check, it only verifies that etcd's files match raftd's data. */
enum err as_etcd_prepare(struct as_etcd *e, struct options *o, struct why *why);

/* Helpers of as_etcd_parse, which translate the parsed flags into *o. as_etcd_translate calls
 * the others, in this order. */
enum err as_etcd_translate(struct as_etcd *e, struct options *o, struct why *why);
enum err as_etcd_translate_client_urls(struct as_etcd *e, struct options *o, struct why *why);
enum err as_etcd_translate_peer_urls(struct as_etcd *e, struct options *o, struct why *why);
enum err as_etcd_translate_client_tls(struct as_etcd *e, struct options *o, struct why *why);
enum err as_etcd_translate_peer_tls(struct as_etcd *e, struct options *o, struct why *why);
void as_etcd_restrict_client_urls(struct as_etcd *e, struct options *o);
/* Adds the flag, if it is set, to those that are logged as having no effect. */
void as_etcd_ignore(struct as_etcd *e, const char *flag);
/* Returns the first client or metrics URL that uses TLS, or NULL. */
const struct endpoint *as_etcd_find_https_url(const struct options *o);

/* Returns raftd's data directory within `path` if `path` is etcd's --data-dir, and otherwise
 * `path`. Warns on stderr if a start would not serve that data, because the member has been reset.
 * The offline commands use this function. */
struct path as_etcd_find_datadir(const char *path);

#endif
