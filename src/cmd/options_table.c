#include "cmd/options_table.h"

#include "base/address.h"
#include "cmd/limits.h"
#include "cmd/options.h"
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
    {RAFTD, KIND_NUMBER, "port", AT(port), "PORT", 1, 65535, CLIENT_PORT, .alias = "p", .text = "port for clients"},
    {RAFTD, KIND_TEXT, "host", AT(host), "HOST", .alias = "h",
     .text = "name or address that others use to reach this server", .default_text = "localhost"},
    {RAFTD, KIND_TEXT, "bind", AT(bind), "ADDR",
     .text = "address to listen on; by default loopback while -host is a loopback name, else every address"},
    {RAFTD, KIND_NUMBER, "peer-port", AT(peer_port), "PORT", 1, 65535,
     .text = "port for the other members (client port + 10000)"},

    {ETCD, KIND_NUMBER, "id", AT(id), "N", 1, RAFT_MEMBERS_MAX, 1,
     .text = "which of the URLs in --cluster is this member's"},
    {ETCD, KIND_TEXT, "cluster", AT(cluster), "URL[,...]", .text = "where the members reach each other",
     .default_text = "http://127.0.0.1:9021"},
    {ETCD, KIND_NUMBER, "port", AT(port), "PORT", 1, 65535, 9121, .text = "port for clients, on every address"},
    {ETCD, KIND_FLAG, "join", AT(joins),
     .text = "join the cluster that the other URLs belong to, as soon as it has added this id"},

    {SHAJ13, KIND_TEXT, "raft", AT(raft_address), "ADDR", .text = "where the other members reach this one",
     .default_text = ":8080"},
    {SHAJ13, KIND_TEXT, "api", AT(api_address), "ADDR", .text = "where clients reach it", .default_text = ":9090"},
    {SHAJ13, KIND_TEXT, "state_dir", AT(datadir), "DIR", .text = "directory of its data", .default_text = "raft-state"},
    {SHAJ13, KIND_TEXT, "join", AT(join), "ADDR[,...]", .text = "join the cluster of any of these members, by -raft"},
    {SHAJ13, KIND_TIME, "join-timeout", AT(join_timeout_ms), "MS", 100, 86400000, JOIN_TIMEOUT_MS,
     .text = "give up joining after this long"},

    {BALSA, KIND_NUMBER, "http-server-port", AT(port), "PORT", 1, 65535, 8000,
     .text = "port for clients, on 127.0.0.1 alone"},
    {BALSA, KIND_NUMBER, "raft-server-port", AT(peer_port), "PORT", 1, 65535, .text = "port for the other members"},
    {BALSA, KIND_TEXT, "raft-node-id", AT(name), "NAME", .text = "name of this member"},
    {BALSA, KIND_TEXT, "raft-volume-dir", AT(datadir), "DIR", .text = "directory of its data"},

    {ALL, KIND_NUMBER, "admin", AT(admin_port), "PORT", 1, 65535,
     .text = "port for /cluster, /backup(s), /status, /activity, /users, /metrics, /livez, /readyz and /leader alone"},
    {ALL, KIND_TEXT, "metrics", AT(metrics), "ADDR:PORT",
     .text = "serve /metrics, /health, /livez and /readyz there to anybody, without TLS"},

    {RAFTD, KIND_TEXT, "join", AT(join), "HOST[:PORT][,...]",
     .text = "join the cluster of any of these members, by client (4001) or peer port"},
    {RAFTD, KIND_TEXT, "cluster", AT(cluster), "HOST[:PORT][,...]",
     .text = "form a cluster of exactly these members (client ports, 4001), all started with the same list"},
    {RAFTD, KIND_TIME, "join-timeout", AT(join_timeout_ms), "MS", 100, 86400000, JOIN_TIMEOUT_MS,
     .text = "give up joining, or forming a cluster, after this long"},
    {RAFTD, KIND_FLAG, "rejoin", AT(rejoin),
     .text = "with an empty DATADIR, take the place of the member with this -name if that is silent"},
    {ALL, KIND_TIME, "rejoin-after", AT(rejoin_after_ms), "MS", 1000, 86400000, 30000,
     .text = "as leader, let -rejoin replace a member that was silent for so long"},
    {ALL, KIND_TEXT, "tls-cert", AT(tls_cert), "FILE", .text = "speak TLS to clients, with this certificate"},
    {ALL, KIND_TEXT, "tls-key", AT(tls_key), "FILE", .text = "its key, if that is in another file"},
    {ALL, KIND_TEXT, "tls-client-ca", AT(tls_client_ca), "FILE",
     .text = "admit only clients with a certificate from these authorities, or with a token of -users"},
    {ALL, KIND_TEXT, "tls-ca", AT(tls_ca), "FILE", .text = "trust these authorities when asking other members"},
    {RAFTD, KIND_FLAG, "learner", AT(learner), .text = "join without a vote"},
    {RAFTD, KIND_TEXT, "name", AT(name), "NAME", .text = "name of this member (generated and kept in DATADIR)"},

    {ALL, KIND_TIME, "heartbeat", AT(heartbeat_ms), "MS", 5, 10000,
     .text = "interval of an idle leader's heartbeats (a third of -election-timeout, 100 at most)"},
    {ALL, KIND_TIME, "election-timeout", AT(election_ms), "MS", 20, 60000, 300,
     .text = "start an election after one to two times this without a leader"},
    {ALL, KIND_SIZE, "max-value-size", AT(max_value_size), "BYTES", 1, OPTIONS_VALUE_SIZE_MAX,
     OPTIONS_VALUE_SIZE_DEFAULT, .text = "largest value that a client may write", .default_text = "1.5 MiB"},
    {ALL, KIND_NUMBER, "max-txn-ops", AT(max_txn_ops), "N", 1, OPTIONS_TXN_OPS_MAX, OPTIONS_TXN_OPS_DEFAULT,
     .text = "most items in each list of a Txn of etcd's API"},
    {ALL, KIND_SIZE, "max-request-memory", AT(max_request_memory), "BYTES", MIB, 1024 * GIB, MEMORY_BUDGET_BYTES,
     .text = "memory for all large requests and replies together"},
    {ALL, KIND_SIZE, "max-db-size", AT(max_db_size), "BYTES", 16 * MIB, 16384 * GIB, 64 * GIB,
     .text = "largest size of the store on disk"},
    {ALL, KIND_LONG_TIME, "history-time", AT(history_ms), "TIME", MINUTE_MS, 3650 * DAY_MS, DAY_MS,
     .text = "keep the changes of keys for so long", .default_text = "24h"},
    {ALL, KIND_SIZE, "history-size", AT(history_size), "BYTES", MIB / 16, 4096 * GIB,
     .text = "keep so many bytes of them, at most a quarter of -max-db-size", .default_text = "1 GiB"},
    {ALL & ~ETCD, KIND_NUMBER, "log-max-entries", AT(log_max_entries), "N", 100, 1000000000, LOG_MAX_ENTRIES,
     .text = "entries in the log before its older half is compacted"},
    {ETCD, KIND_NUMBER, "log-max-entries", AT(log_max_entries), "N", 100, 1000000000, 2 * RAFTEXAMPLE_SNAPSHOT_ENTRIES,
     .text = "entries in the log before its older half is compacted"},
    {ALL, KIND_SIZE, "log-max-size", AT(log_max_size), "BYTES", MIB, 1024 * GIB, 128 * MIB,
     .text = "size of the log before its older half is compacted"},
    {ALL, KIND_TEXT, "backup-dir", AT(backup_dir), "DIR", .text = "write backups by schedule there, outside DATADIR"},
    {ALL, KIND_LONG_TIME, "backup-every", AT(backup_every_ms), "TIME", 1000, 366 * DAY_MS,
     .text = "write one so often, unless nothing has changed", .default_text = "1h"},
    {ALL, KIND_NUMBER, "backup-keep", AT(backup_keep), "N", 1, BACKUP_KEEP_MAX,
     .text = "keep this member's newest N backups", .default_text = "24"},
    {ALL, KIND_NUMBER, "backup-keep-daily", AT(backup_keep_daily), "N", 0, BACKUP_KEEP_MAX, OPTION_UNSET,
     .text = "also keep the first of each of the last N days", .default_text = "7; 0 with -backup-keep"},
    {ALL, KIND_NUMBER, "backup-keep-weekly", AT(backup_keep_weekly), "N", 0, BACKUP_KEEP_MAX, OPTION_UNSET,
     .text = "also keep the first of each of the last N weeks", .default_text = "4; 0 with -backup-keep"},
    {ALL, KIND_TEXT, "backup-command", AT(backup_command), "PROGRAM",
     .text = "run it with the path of each, without a shell"},
    {ALL, KIND_TEXT, "record", AT(record), "FILE", .text = "record the inputs of the Raft core for raftd replay"},
    {ALL, KIND_SIZE, "record-size", AT(record_size), "BYTES", MIB / 8, 16 * GIB, 128 * MIB,
     .text = "size of the recording, which keeps the latest inputs"},
    {ALL, KIND_TEXT, "secret", AT(secret), "FILE", .text = "reject members that do not share the secret in this file"},
    {ALL, KIND_TEXT, "users", AT(users), "FILE", .text = "admit only the clients in this file, with their rights"},
    {ALL, KIND_FLAG, "ignore-backup-auth", AT(ignore_backup_auth),
     .text = "run a restored cluster without the authentication of its backup"},
    {ALL, KIND_NUMBER, "threads", AT(threads), "N", 2, 4096, 64, .text = "requests that may have to wait, at a time"},
    {ALL, KIND_TIME, "idle-timeout", AT(idle_timeout_ms), "MS", 1000, 86400000, HTTP_KEEP_ALIVE_MS,
     .text = "close client connections without a request for so long"},
    {ALL, KIND_TIME, "slow-request", AT(slow_request_ms), "MS", 0, 86400000, 100,
     .text = "log requests that take so long, and where their time went; 0: none"},
    {ALL, KIND_FLAG, "v", AT(verbose), .text = "log more, as -debug"},
    {ALL, KIND_FLAG, "debug", AT(debug), .text = "log the events of the protocol"},
    {ALL, KIND_FLAG, "trace", AT(trace), .text = "log everything, with a line for each request"},
    {ALL, KIND_TEXT, "log-format", AT(log_format_name), "text|json", .text = "how log lines are written to stderr",
     .default_text = "text"},
    {RAFTD, KIND_TEXT, "env-file", AT(env_file), "FILE", .text = "take variables from this file, as systemd does"},
    {ALL, KIND_FLAG, "check", AT(check), .text = "check whether a start would succeed, and exit"},
    {ALL, KIND_FLAG, "version", AT(version), .text = "print the version and exit"},
    {ALL, KIND_FLAG, "help", AT(help), .text = "print this and exit"},
};

/* The option of this profile after `o`, or the first one if that is NULL. */
const struct option *option_next(enum profile p, const struct option *o)
{
    const struct option *end = options + sizeof options / sizeof options[0];

    for (const struct option *next = o == NULL ? options : o + 1; next < end; next++)
        if ((next->profiles & (1U << p)) != 0)
            return next;
    return NULL;
}

const struct option *option_first(enum profile p)
{
    return option_next(p, NULL);
}
