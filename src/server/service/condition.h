/* condition.h -- the problems that a member reports about itself in /status and /metrics, and
 * therefore in raftctl status, the console and alerts.
 *
 * A new condition needs a name here, a row in condition.c, and an item in raftd-operations(7),
 * CONDITIONS; scripts/check/conditions.sh compares the three. server/state/conditions.h describes
 * how to raise it. A condition's code never changes its meaning. */
#ifndef SERVER_SERVICE_CONDITION_H
#define SERVER_SERVICE_CONDITION_H

#include "base/err.h"

/* The end of every message about a peer that runs etcd. */
#define NO_MIXED_CLUSTER "raftd and etcd cannot form one cluster (see raftd-migration(7), MIGRATING FROM ETCD)"

/* The conditions in display order, with the most severe first. */
enum condition {
    CONDITION_CLUSTER_TOO_OLD,
    CONDITION_FENCED,
    CONDITION_RESTORED_APART,
    CONDITION_BOOTSTRAP_INCOMPLETE,
    CONDITION_TAKEOVER_WAITING,
    CONDITION_STORE_QUARANTINED,
    CONDITION_STORES_DIFFER,
    CONDITION_CERTIFICATE_INVALID,
    CONDITION_PEER_CERTIFICATE_INVALID,
    CONDITION_STALLED,
    CONDITION_NO_SPACE,
    CONDITION_SNAPSHOT_FAILS,
    CONDITION_EXPIRY_DELAYED,
    CONDITION_NO_THREADS,

    CONDITION_OTHER_CLUSTER,
    CONDITION_TAKEOVER_INCOMPLETE,
    CONDITION_OLD_COPY,
    CONDITION_LINK_BROKEN,
    CONDITION_DISK_TOO_SLOW,
    CONDITION_LITTLE_SPACE,
    CONDITION_NO_HOLES,
    CONDITION_MEMBER_SHORT_OF_SPACE,
    CONDITION_HISTORY_CUT_FOR_SPACE,
    CONDITION_HISTORY_CUT_FOR_SIZE,
    CONDITION_CLOCK_DIFFERS,
    CONDITION_DNS_FAILS,
    CONDITION_REQUEST_MEMORY_EXHAUSTED,
    CONDITION_MANY_CONNECTIONS,
    CONDITION_LOG_FILE_UNWRITABLE,
    CONDITION_ERASURE_BLOCKED,

    CONDITION_STORE_NEARLY_FULL,
    CONDITION_PREFIX_NEARLY_FULL,
    CONDITION_DISK_NEARLY_FULL,
    CONDITION_ERASURE_PENDING,
    CONDITION_DATA_WAS_MISSING,
    CONDITION_DATA_SET_ASIDE,
    CONDITION_ETCD_FILES_REMAIN,
    CONDITION_FORCE_FLAG_IGNORED,
    CONDITION_PEER_URL_UNUSED,
    CONDITION_OPEN_PEER_PORT,
    CONDITION_INEFFECTIVE_PROTECTION,
    CONDITION_KEY_FILE_EXPOSED,
    CONDITION_RESTORED_WITHOUT_AUTH,
    CONDITION_BACKUP_FAILS,
    CONDITION_BACKUP_OVERDUE,
    CONDITION_BACKUP_COMMAND_FAILS,
    CONDITION_ARCHIVE_DISPROVED,
    CONDITION_ARCHIVE_MISSING,
    CONDITION_ARCHIVE_LATE,
    CONDITION_AUDIT_LOG_FAILS,
    CONDITION_AUDIT_LOG_GAP,
    CONDITION_OPTIONS_DIFFER,
    CONDITION_USERS_DIFFER,
    CONDITION_USERS_FILE_REFUSED,
    CONDITION_DOUBTFUL_PERMISSION,
    CONDITION_USERS_INACTIVE,
    CONDITION_ADMINISTRATORS_EXPIRE,
    CONDITION_TOKEN_EXPIRES,
    CONDITION_SECRET_FILE_REFUSED,
    CONDITION_TLS_FILES_REFUSED,
    CONDITION_CERTIFICATE_HELD_BACK,
    CONDITION_CERTIFICATE_ENDS,
    CONDITION_CERTIFICATE_OTHER_HOST,
    CONDITION_CLIENT_CA_EXPIRES,
    CONDITION_MEMBER_CA_EXPIRES,
    CONDITION_PEER_FILES_REJECTED,
    CONDITION_PEER_CERTIFICATE_UNSUITABLE,
    CONDITION_PEER_CERTIFICATE_EXPIRES,

    CONDITIONS
};

struct condition_kind {
    const char *code;
    /* True if the condition means that the member is already failing at some of its work. False if
     * the condition warns of a later failure. */
    bool is_critical;
    bool stops_writes; /* true if no key can be set while this member is the leader */
    /* The message for clients other than administrators. It is set if the full message may quote a
     * file, a user or a key, and is otherwise NULL. */
    const char *public_message;
};
extern const struct condition_kind condition_kinds[CONDITIONS];

/* The message of each condition: the cause and the remedy, as one line of UTF-8. The message is
 * empty if the condition does not hold. */
struct conditions {
    struct why messages[CONDITIONS];
};

static inline bool condition_holds(const struct conditions *all, enum condition c)
{
    return all->messages[c].text[0] != '\0';
}

static inline const char *condition_severity(enum condition c)
{
    return condition_kinds[c].is_critical ? "critical" : "warning";
}

#endif
