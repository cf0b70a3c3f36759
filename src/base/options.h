/* options.h -- the options of a server, which cmd/options/options.h parses. raftd(8) explains each
 * option. */
#ifndef BASE_OPTIONS_H
#define BASE_OPTIONS_H

#include "base/address.h"
#include "base/etcd_release.h"
#include "base/limits.h"
#include "base/logger.h"
#include "base/profile.h"
#include "base/quota.h"
#include "base/text.h"

/* An address to listen on. The host "" means every address. */
struct endpoint {
    struct address address;
    bool is_metrics;           /* true if the endpoint serves only metrics and health checks */
    bool admits_plain;         /* true if it serves http, instead of https or beside it */
    bool is_local_only;        /* true if browsers without TLS must use a local host name */
    const char *allowed_hosts; /* --host-whitelist, or NULL */
    const char *flag;          /* the etcd flag that lists it, with its dashes */
};

/* Restrictions on the certificates that a CA has signed. NULL means no restriction. */
struct certificate_rules {
    const char *crl; /* the path of a certificate revocation list */
    /* Comma-separated common names and hosts, one of which the certificate must have. */
    const char *allowed_names, *allowed_hosts;
};

/* Restrictions on the TLS connections of clients. */
struct tls_policy {
    const char *cipher_suites; /* IANA names, comma-separated; NULL: the defaults of libssl */
    bool needs_tls13, forbids_tls13;
    bool needs_certificate; /* true if the handshake fails without a valid client certificate */
    /* True if a client certificate's common name is not taken as a user name. It applies only with
     * needs_certificate. */
    bool ignores_common_name;
    struct certificate_rules rules; /* they apply only with needs_certificate */
    /* True if requests without TLS need no credentials while authentication is disabled, even
     * though certificates name users. It applies only with needs_certificate. */
    bool trusts_plain_clients;
};

/* Behaviour that etcd's operators and tools expect. Each flag enables the behaviour that its
 * comment describes. All are true if the server is started as etcd. */
struct etcd_conventions {
    /* Messages name etcd's flags and etcdctl's commands instead of raftd's. */
    bool names_etcd_flags;
    /* Members reach each other only by peer URL, so client URLs may be shared or loopback. */
    bool uses_only_peer_urls;
    /* MemberUpdate can change a running member's peer address (server/state/peers.h). */
    bool follows_member_update;
    /* A server joins only after MemberAdd, or if --initial-cluster lists it (join_policy.h). */
    bool requires_member_add;
    /* A majority of the list can form a new cluster. -bootstrap overrides this default. */
    bool forms_with_majority;
    /* A joining server treats a peer that still runs etcd as unreachable, instead of reporting an
     * error. */
    bool waits_for_etcd_peers;
    /* The member logs the lines of etcd for which start scripts wait. */
    bool logs_for_scripts;
    /* Health checks accept `verbose`, `exclude` and `serializable`; /health fails on an alarm. */
    bool has_health_parameters;
    /* /metrics needs no user, and any valid certificate passes "etcdctl endpoint health". False if
     * raftd's own options restrict the clients. */
    bool admits_monitors;
    /* The Snapshot call returns etcd's format. -snapshot-format overrides this default. */
    bool sends_etcd_snapshots;
    /* Without a quorum, the Snapshot call sends a store that may lack acknowledged writes. */
    bool sends_stale_snapshots;
    /* Conditions replace three refusals to start: for a key file that other users can read, a peer
     * certificate that peers would reject, and a client CA without authenticated peers. */
    bool tolerates_weak_tls;
    /* The lifetime of the tokens that Authenticate returns. */
    struct token_ttl {
        uint64_t ms;   /* 0 for the default of auth/limits.h */
        bool is_fixed; /* true if it counts from the login, and false if from the last use */
    } token_ttl;
    enum etcd_series series; /* from -etcd-version */
};

/* Mutual TLS between members. */
struct peer_tls_options {
    /* Paths. A NULL `key` means that the key is in `cert`. */
    const char *cert, *key, *ca;
    bool has_public_cas; /* true if `ca` is the system's file, which does not identify members */
    /* True if a generated certificate replaces `cert`, and no certificate is verified. */
    bool is_self_signed;
    /* The certificate for connections to peers that still run etcd. NULL selects `cert`. */
    const char *cert_for_etcd, *key_for_etcd;
    struct certificate_rules rules;
};

struct options {
    enum profile profile;
    uint64_t port, peer_port;
    uint64_t admin_port;            /* 0: none */
    const char *metrics;            /* ADDR:PORT; NULL: none */
    struct address metrics_address; /* `metrics`, parsed. Host "": every address; port 0: none */
    const char *host;
    const char *bind;        /* NULL: see `listen` */
    const char *client_bind; /* the client port's address; "": every address; NULL: as `bind` */
    const char *join;        /* HOST:PORT[,...]; NULL: do not join */
    uint64_t join_timeout_ms;
    bool rejoin;
    uint64_t rejoin_after_ms;
    bool learner;
    uint64_t leader_priority;
    const char *name; /* NULL: the name in DATADIR, or a generated one */
    uint64_t heartbeat_ms, election_ms;
    uint64_t max_value_size, max_txn_ops, max_request_memory, max_db_size;
    /* If not 0, this replaces max_db_size in a cluster whose data came from etcd. */
    uint64_t imported_max_db_size;
    const char *max_prefix_size; /* PREFIX=BYTES[,...]; NULL: none */
    struct quota_list quotas;    /* `max_prefix_size`, parsed */
    uint64_t history_ms, history_size;
    uint64_t log_max_entries, log_max_size;
    const char *record; /* the file that records the Raft core's inputs; NULL: none */
    uint64_t record_size;
    const char *audit_log;                   /* NULL: none */
    const char *audit_reads;                 /* the prefix whose reads are audited; NULL: none */
    const char *backup_dir, *backup_command; /* NULL: no scheduled backups, or no command */
    uint64_t backup_every_ms, backup_keep, backup_keep_daily, backup_keep_weekly;
    bool expects_archive;
    const char *secret, *users; /* paths of the files; NULL: none */
    /* File paths. If `tls_cert` is NULL, TLS is off. If `tls_key` is NULL, the key is in the file
     * `tls_cert`. If `tls_ca` is NULL, the system's CAs are used. */
    const char *tls_cert, *tls_key, *tls_ca;
    const char *tls_client_ca; /* a path; NULL: no client certificates */
    const char *cors;          /* ORIGIN[,...], normalized; NULL: none */
    struct peer_tls_options peer_tls;
    bool trusts_network;
    const char *allowed_hosts; /* NAME[,...], normalized; NULL: none */
    bool ignore_backup_auth, forward;
    uint64_t threads, idle_timeout_ms;
    uint64_t slow_request_ms; /* 0: slow requests are not logged */
    uint64_t progress_notify_ms;
    bool verbose, debug, trace;
    const char *log_format_name;
    const char *snapshot_format; /* "raftd" or "etcd"; NULL means the default */
    const char *etcd_version;    /* "3.5" or "3.6"; NULL in other profiles */
    const char *bootstrap;       /* "all" or "majority"; NULL means the default */
    const char *env_file;        /* NULL: none */
    bool version, help, check;
    const char *datadir;
    /* `cluster_size` is the number of initial members that -cluster lists. With -cluster, `join`
     * lists the same members, except this one. The order of the members depends on the API
     * (`profile`, see profile.h). With raftd's own API they are sorted, and the first member
     * bootstraps the cluster. When the server emulates etcd's raftexample, they keep the given
     * order, and `id` is this member's position in the list. */
    uint64_t id, cluster_size;
    const char *cluster; /* -cluster; with raftd's own API it is normalized and sorted */
    bool joins;
    /* -raft and -api: the peer and client addresses when emulating the server of shaj13/raft. */
    const char *raft_address, *api_address;
    char unknown_variables[400]; /* the unknown RAFTD_ variables in the environment */
    /* Only cmd/as_etcd sets the fields from here to `tls_policy`. When the server is started as
     * etcd, `cluster` and `join` list peer addresses. */
    struct etcd_conventions etcd;
    const char *etcd_dir;             /* --data-dir */
    const char *etcd_wal_dir;         /* --wal-dir */
    bool has_force_flag;              /* true if --force-new-cluster is set */
    const char *initial_peers;        /* from --initial-cluster: HOST:PORT[,...] */
    const struct endpoint *endpoints; /* the addresses to listen on, instead of `port` */
    unsigned endpoint_count;
    const struct address *client_url;   /* `host` and `port`, with the advertised scheme */
    bool generates_tls_cert;            /* true if the start creates the file `tls_cert` */
    const char *ineffective_protection; /* the message of that condition; NULL: none */
    const struct address *peer_address; /* advertised instead of `host` and `peer_port` */
    const char *peer_url;               /* `peer_address` as the operator gave it */
    /* The peer address in the flags, as HOST:PORT. `peer_address` differs if MemberUpdate has
     * replaced it (cmd/as_etcd/peer_file.h). */
    const char *flag_peer;
    bool is_flag_peer_new;                /* true if the member is to move to `flag_peer` */
    bool has_unused_peer_urls;            /* true if the flags advertise further peer URLs */
    const struct address *peer_listeners; /* listened on in addition to `bind` and `peer_port` */
    unsigned peer_listener_count;
    const char *full_name;       /* --name, from which `name` is derived (member_name_shorten) */
    const char *initial_cluster; /* --initial-cluster as given; may be invalid */
    bool is_token_unchecked;     /* true with --initial-cluster-state=existing, which accepts any */
    uint32_t cluster_token;      /* a checksum of --initial-cluster-token, or 0 */
    struct tls_policy tls_policy;
    /* The following fields are derived from the other options. */
    char client[ADDRESS_MAX], peer[ADDRESS_MAX]; /* the addresses that others use */
    /* `bind` or, by default, loopback if `host` is a loopback name, and otherwise every address.
     * With -trusted-network, the start replaces every address by `own_addresses`, of which this is
     * then the first. */
    const char *listen;
    struct listen_hosts own_addresses;
    const char *forming; /* the -cluster list; NULL in other profiles */
    /* The time for which a newly created cluster of one member waits at startup before it serves
     * clients. The wait gives an older cluster time to connect, if that cluster still has a member
     * at this address (server/state/split_brain.h). */
    uint64_t listen_ms;
    enum log_level log_level;
    enum log_format log_format;
    const char *log_outputs; /* etcd's --log-outputs; NULL: stderr */
    /* Buffers for the strings above. */
    char targets[OPTIONS_JOIN_MAX], list[OPTIONS_JOIN_MAX], own_host[256], own_client_bind[256], own_datadir[48];
    char origins[OPTIONS_JOIN_MAX], host_names[OPTIONS_JOIN_MAX];
};

static inline const char *options_client_bind(const struct options *o)
{
    return o->client_bind != NULL ? o->client_bind : o->listen;
}

/* Returns the addresses of a port, for n from 0, and then NULL. `first` is `listen`, or the result
 * of options_client_bind. */
static inline const char *options_listen_host(const struct options *o, const char *first, unsigned n)
{
    if (n == 0)
        return first;
    return first == o->listen && n < o->own_addresses.count ? o->own_addresses.each[n] : NULL;
}

/* Returns whether other machines need credentials, even while authentication is disabled. As in
 * etcd, a server that is started as etcd trusts every network on which it listens. */
static inline bool options_distrust_network(const struct options *o)
{
    return !o->trusts_network && !o->etcd.names_etcd_flags;
}

/* Returns whether, in addition, other machines can connect to a port for clients. */
static inline bool options_refuse_other_machines(const struct options *o)
{
    if (!options_distrust_network(o))
        return false;
    if (o->admin_port != 0 && !address_is_loopback(o->listen))
        return true;
    return !address_is_loopback(options_client_bind(o));
}

static inline bool options_advertise_https(const struct options *o)
{
    return o->client_url != NULL ? o->client_url->tls : o->tls_cert != NULL;
}

static inline bool options_use_peer_tls(const struct options *o)
{
    return o->peer_tls.cert != NULL || o->peer_tls.is_self_signed;
}

static inline bool options_authenticate_by_peer_tls(const struct options *o)
{
    return o->peer_tls.cert != NULL && !o->peer_tls.has_public_cas;
}

static inline bool options_authenticate_peers(const struct options *o)
{
    return o->secret != NULL || options_authenticate_by_peer_tls(o);
}

/* Returns whether the addresses in o->join are known to be peer ports. Otherwise they are usually
 * client ports. */
static inline bool options_list_peer_ports(const struct options *o)
{
    return o->etcd.uses_only_peer_urls || o->profile != PROFILE_RAFTD;
}

/* Returns the option that sets `host`, for messages. */
static inline const char *options_client_host_option(const struct options *o)
{
    return o->etcd.names_etcd_flags ? "--advertise-client-urls" : "-host";
}

#endif
