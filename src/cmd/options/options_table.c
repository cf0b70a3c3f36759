#include "cmd/options/options_table.h"

#include <stdcountof.h>

#include "api_common/limits.h"
#include "base/address.h"
#include "cmd/limits.h"
#include "cmd/options/options.h"
#include "front/limits.h"
#include "raft/raft.h"

#define AT(field) offsetof(struct options, field)
#define MINUTE_MS UINT64_C(60000)
#define DAY_MS    (MINUTE_MS * 60 * 24)

enum {
    RAFTD = 1 << PROFILE_RAFTD,
    ETCD = 1 << PROFILE_RAFTEXAMPLE,
    SHAJ13 = 1 << PROFILE_SHAJ13,
    BALSA = 1 << PROFILE_BALSA,
    ALL = RAFTD | ETCD | SHAJ13 | BALSA
};

/* In the order of -help. Numbers have a minimum, a maximum and a default. */
static const struct option options[] = {
    {RAFTD, KIND_NUMBER, "port", AT(port), "PORT", 1, 65535, CLIENT_PORT, .alias = "p", .text = "client port"},
    {RAFTD, KIND_TEXT, "host", AT(host), "HOST", .alias = "h",
     .text = "name or address that others use to reach this server", .default_text = "localhost"},
    {RAFTD, KIND_TEXT, "bind", AT(bind), "ADDR",
     .text = "listen address; by default loopback if -host is a loopback name, otherwise all addresses, or with "
             "-trusted-network, -host and loopback"},
    {RAFTD, KIND_NUMBER, "peer-port", AT(peer_port), "PORT", 1, 65535, .text = "peer port (client port + 10000)"},

    {ETCD, KIND_NUMBER, "id", AT(id), "N", 1, RAFT_MEMBERS_MAX, 1,
     .text = "position of this member's URL in --cluster"},
    {ETCD, KIND_TEXT, "cluster", AT(cluster), "URL[,...]", .text = "peer URLs of all members",
     .default_text = "http://127.0.0.1:9021"},
    {ETCD, KIND_NUMBER, "port", AT(port), "PORT", 1, 65535, 9121, .text = "client port, on all addresses"},
    {ETCD, KIND_FLAG, "join", AT(joins),
     .text = "join the cluster that the other URLs belong to, as soon as it has added this id"},

    {SHAJ13, KIND_TEXT, "raft", AT(raft_address), "ADDR", .text = "peer address of this member",
     .default_text = ":8080"},
    {SHAJ13, KIND_TEXT, "api", AT(api_address), "ADDR", .text = "client address of this member",
     .default_text = ":9090"},
    {SHAJ13, KIND_TEXT, "state_dir", AT(datadir), "DIR", .text = "data directory", .default_text = "raft-state"},
    {SHAJ13, KIND_TEXT, "join", AT(join), "ADDR[,...]",
     .text = "join the cluster of any of these members, by -raft address"},
    {SHAJ13, KIND_TIME, "join-timeout", AT(join_timeout_ms), "MS", 100, 86400000, JOIN_TIMEOUT_MS,
     .text = "timeout for joining"},

    {BALSA, KIND_NUMBER, "http-server-port", AT(port), "PORT", 1, 65535, 8000,
     .text = "client port, on 127.0.0.1 only"},
    {BALSA, KIND_NUMBER, "raft-server-port", AT(peer_port), "PORT", 1, 65535, .text = "peer port"},
    {BALSA, KIND_TEXT, "raft-node-id", AT(name), "NAME", .text = "name of this member"},
    {BALSA, KIND_TEXT, "raft-volume-dir", AT(datadir), "DIR", .text = "data directory"},

    {ALL, KIND_NUMBER, "admin", AT(admin_port), "PORT", 1, 65535,
     .text = "port for /cluster, /backup(s), /status, /events, /samples, /activity, /users, /metrics, /livez, "
             "/readyz and /leader only"},
    {ALL, KIND_TEXT, "metrics", AT(metrics), "ADDR:PORT",
     .text = "serve /metrics, /health, /livez and /readyz on this address, without TLS or authentication"},

    {RAFTD, KIND_TEXT, "join", AT(join), "HOST[:PORT][,...]",
     .text = "join the cluster of any of these members, by client (4001) or peer port"},
    {RAFTD, KIND_TEXT, "cluster", AT(cluster), "HOST[:PORT][,...]",
     .text = "bootstrap a cluster of exactly these members (client ports, 4001), all started with the same list"},
    {RAFTD, KIND_TEXT, "bootstrap", AT(bootstrap), "all|majority",
     .text = "members that a new -cluster needs; by default all, or a majority if started as etcd"},
    {RAFTD, KIND_TIME, "join-timeout", AT(join_timeout_ms), "MS", 100, 86400000, JOIN_TIMEOUT_MS,
     .text = "timeout for joining or bootstrapping a cluster"},
    {RAFTD, KIND_FLAG, "rejoin", AT(rejoin),
     .text = "with an empty DATADIR, replace the member with this -name if it is unreachable"},
    {ALL, KIND_TIME, "rejoin-after", AT(rejoin_after_ms), "MS", 1000, 86400000, 30000,
     .text = "as leader, let -rejoin replace a member that has been unreachable for this long"},
    {ALL, KIND_TEXT, "tls-cert", AT(tls_cert), "FILE", .text = "serve clients over TLS with this certificate"},
    {ALL, KIND_TEXT, "tls-key", AT(tls_key), "FILE", .text = "private key of -tls-cert, if it is in a separate file"},
    {ALL, KIND_TEXT, "tls-client-ca", AT(tls_client_ca), "FILE",
     .text = "require a client certificate signed by one of these CAs, or a user's token"},
    {ALL, KIND_TEXT, "tls-ca", AT(tls_ca), "FILE",
     .text = "trust these CAs when connecting to the client ports of other members"},
    {RAFTD, KIND_FLAG, "learner", AT(learner), .text = "join as a learner (non-voting member)"},
    {ALL, KIND_NUMBER, "leader-priority", AT(leader_priority), "N", 0, OPTIONS_PRIORITY_MAX, OPTIONS_PRIORITY_DEFAULT,
     .text = "a leader hands over to a healthy voter of higher priority; 0 to 100"},
    {RAFTD, KIND_TEXT, "name", AT(name), "NAME", .text = "name of this member (generated and kept in DATADIR)"},

    {ALL, KIND_TIME, "heartbeat", AT(heartbeat_ms), "MS", 5, 10000,
     .text = "heartbeat interval of an idle leader (a third of -election-timeout, 100 at most)"},
    {ALL, KIND_TIME, "election-timeout", AT(election_ms), "MS", 20, 60000, 300,
     .text = "time without a leader before an election; randomly extended to at most double"},
    {ALL, KIND_SIZE, "max-value-size", AT(max_value_size), "BYTES", 1, OPTIONS_VALUE_SIZE_MAX,
     OPTIONS_VALUE_SIZE_DEFAULT, .text = "maximum size of a value", .default_text = "1.5 MiB"},
    {ALL, KIND_NUMBER, "max-txn-ops", AT(max_txn_ops), "N", 1, OPTIONS_TXN_OPS_MAX, OPTIONS_TXN_OPS_DEFAULT,
     .text = "maximum number of items in each list of an etcd Txn"},
    {ALL, KIND_SIZE, "max-request-memory", AT(max_request_memory), "BYTES", MIB, 1024 * GIB, MEMORY_BUDGET_BYTES,
     .text = "total memory limit for large requests and responses"},
    {ALL, KIND_SIZE, "max-db-size", AT(max_db_size), "BYTES", 16 * MIB, 16384 * GIB, 64 * GIB,
     .text = "space quota of the store; disk usage can be higher"},
    {ALL, KIND_TEXT, "max-prefix-size", AT(max_prefix_size), "PREFIX=BYTES[,...]",
     .text = "reject puts under a prefix whose keys and values have reached this size"},
    {ALL, KIND_LONG_TIME, "history-time", AT(history_ms), "TIME", MINUTE_MS, 3650 * DAY_MS, DAY_MS,
     .text = "history retention: keep key changes for this long", .default_text = "24h"},
    {ALL, KIND_SIZE, "history-size", AT(history_size), "BYTES", MIB / 16, 4096 * GIB,
     .text = "maximum size of the history, at most a quarter of -max-db-size", .default_text = "1 GiB"},
    {ALL & ~ETCD, KIND_NUMBER, "log-max-entries", AT(log_max_entries), "N", 100, 1000000000, LOG_MAX_ENTRIES,
     .text = "entries in the log before its older half is compacted"},
    {ETCD, KIND_NUMBER, "log-max-entries", AT(log_max_entries), "N", 100, 1000000000, 2 * RAFTEXAMPLE_SNAPSHOT_ENTRIES,
     .text = "entries in the log before its older half is compacted"},
    {ALL, KIND_SIZE, "log-max-size", AT(log_max_size), "BYTES", MIB, 1024 * GIB, 128 * MIB,
     .text = "size of the log before its older half is compacted"},
    {ALL, KIND_TEXT, "backup-dir", AT(backup_dir), "DIR", .text = "directory for scheduled backups, outside DATADIR"},
    {ALL, KIND_LONG_TIME, "backup-every", AT(backup_every_ms), "TIME", 1000, 366 * DAY_MS,
     .text = "backup interval; a backup is skipped if nothing has changed", .default_text = "1h"},
    {ALL, KIND_NUMBER, "backup-keep", AT(backup_keep), "N", 1, BACKUP_KEEP_MAX,
     .text = "keep this member's newest N backups", .default_text = "24"},
    {ALL, KIND_NUMBER, "backup-keep-daily", AT(backup_keep_daily), "N", 0, BACKUP_KEEP_MAX, OPTION_UNSET,
     .text = "also keep the first backup of each of the last N days", .default_text = "7; 0 with -backup-keep"},
    {ALL, KIND_NUMBER, "backup-keep-weekly", AT(backup_keep_weekly), "N", 0, BACKUP_KEEP_MAX, OPTION_UNSET,
     .text = "also keep the first backup of each of the last N weeks", .default_text = "4; 0 with -backup-keep"},
    {ALL, KIND_TEXT, "backup-command", AT(backup_command), "PROGRAM",
     .text = "run this program with the path of each backup, without a shell"},
    {RAFTD, KIND_FLAG, "expect-archive", AT(expects_archive),
     .text = "raise a condition if the archive of raftctl archive is missing, late or disproved"},
    {ALL, KIND_TEXT, "record", AT(record), "FILE", .text = "record the inputs of the Raft core for raftd replay"},
    {ALL, KIND_SIZE, "record-size", AT(record_size), "BYTES", MIB / 8, 16 * GIB, 128 * MIB,
     .text = "size of the recording, which keeps the latest inputs"},
    {ALL, KIND_TEXT, "secret", AT(secret), "FILE",
     .text = "reject members that do not share the cluster secret in this file"},
    {ALL, KIND_TEXT, "peer-cert", AT(peer_tls.cert), "FILE",
     .text = "authenticate to other members with this certificate instead of -secret"},
    {ALL, KIND_TEXT, "peer-key", AT(peer_tls.key), "FILE",
     .text = "private key of -peer-cert, if it is in a separate file"},
    {ALL, KIND_TEXT, "peer-ca", AT(peer_tls.ca), "FILE",
     .text = "reject members without a server certificate signed by one of these CAs"},
    {ALL, KIND_TEXT, "users", AT(users), "FILE",
     .text = "enable authentication, and accept the users in this file as well as stored users"},
    {ALL, KIND_FLAG, "trusted-network", AT(trusts_network),
     .text = "let other machines read, write and join without credentials"},
    {ALL, KIND_TEXT, "allowed-hosts", AT(allowed_hosts), "NAME[,...]",
     .text = "without authentication or TLS, let browsers use these names as well as -host"},
    {RAFTD, KIND_FLAG, "forward", AT(forward), .text = "forward HTTP writes to the leader instead of redirecting them"},
    {RAFTD, KIND_TEXT, "cors", AT(cors), "ORIGIN[,...]",
     .text = "allow requests from web pages of these origins, such as https://app.example.com"},
    {ALL, KIND_FLAG, "ignore-backup-auth", AT(ignore_backup_auth),
     .text = "give up the authentication that the data or its backup has required"},
    {ALL, KIND_NUMBER, "threads", AT(threads), "N", 2, 4096, 64,
     .text = "maximum number of concurrent blocking requests"},
    {ALL, KIND_TIME, "idle-timeout", AT(idle_timeout_ms), "MS", 1000, 86400000, HTTP_KEEP_ALIVE_MS,
     .text = "close client connections that are idle for this long"},
    {RAFTD, KIND_TIME, "progress-notify", AT(progress_notify_ms), "MS", 100, 86400000, API_WATCH_PROGRESS_MS,
     .text = "interval of progress notifications for idle etcd watches"},
    {RAFTD, KIND_TEXT, "snapshot-format", AT(snapshot_format), "raftd|etcd",
     .text = "format of etcdctl snapshot save; by default raftd, or etcd if started as etcd"},
    {RAFTD, KIND_TEXT, "etcd-version", AT(etcd_version), "3.5|3.6", .text = "etcd version that is reported to clients",
     .default_text = "3.5"},
    {ALL, KIND_TIME, "slow-request", AT(slow_request_ms), "MS", 0, 86400000, 100,
     .text = "log requests that take at least this long, with a latency breakdown; 0 disables"},
    {ALL, KIND_FLAG, "v", AT(verbose), .text = "same as -debug"},
    {ALL, KIND_FLAG, "debug", AT(debug), .text = "log Raft protocol events"},
    {ALL, KIND_FLAG, "trace", AT(trace), .text = "log everything, with a line for each request"},
    {ALL, KIND_TEXT, "log-format", AT(log_format_name), "text|json", .text = "format of the log on stderr",
     .default_text = "text"},
    {ALL, KIND_TEXT, "audit-log", AT(audit_log), "FILE",
     .text = "append a JSON line to this file for each change, administrative request and denial"},
    {ALL, KIND_TEXT, "audit-reads", AT(audit_reads), "PREFIX",
     .text = "also record reads of keys with this prefix in -audit-log; * means all keys"},
    {RAFTD, KIND_TEXT, "env-file", AT(env_file), "FILE",
     .text = "read environment variables from this file, in systemd's format"},
    {ALL, KIND_FLAG, "check", AT(check), .text = "check whether a start would succeed, and exit"},
    {ALL, KIND_FLAG, "version", AT(version), .text = "print the version and exit"},
    {ALL, KIND_FLAG, "help", AT(help), .text = "print this help and exit"},
};

/* The option of this profile after `o`, or the first one if that is NULL. */
const struct option *option_next(enum profile p, const struct option *o)
{
    const struct option *end = options + countof(options);

    for (const struct option *next = o == NULL ? options : o + 1; next < end; next++)
        if ((next->profiles & (1U << p)) != 0)
            return next;
    return NULL;
}

const struct option *option_first(enum profile p)
{
    return option_next(p, NULL);
}
