#include "server/service/condition.h"

const struct condition_kind condition_kinds[CONDITIONS] = {
    [CONDITION_CLUSTER_TOO_OLD] = {.code = "cluster_too_old", .is_critical = true},
    [CONDITION_FENCED] = {.code = "fenced", .is_critical = true, .stops_writes = true},
    [CONDITION_RESTORED_APART] = {.code = "restored_apart", .is_critical = true, .stops_writes = true},
    [CONDITION_BOOTSTRAP_INCOMPLETE] = {.code = "bootstrap_incomplete", .is_critical = true, .stops_writes = true},
    [CONDITION_TAKEOVER_WAITING] = {.code = "takeover_waiting", .is_critical = true, .stops_writes = true},
    [CONDITION_STORE_QUARANTINED] = {.code = "store_quarantined", .is_critical = true},
    [CONDITION_STORES_DIFFER] = {.code = "stores_differ", .is_critical = true},
    [CONDITION_CERTIFICATE_INVALID] = {.code = "certificate_invalid", .is_critical = true},
    [CONDITION_PEER_CERTIFICATE_INVALID] = {.code = "peer_certificate_invalid", .is_critical = true},
    [CONDITION_STALLED] = {.code = "stalled", .is_critical = true},
    [CONDITION_NO_SPACE] = {.code = "no_space", .is_critical = true, .stops_writes = true},
    [CONDITION_SNAPSHOT_FAILS] = {.code = "snapshot_fails", .is_critical = true},
    [CONDITION_EXPIRY_DELAYED] = {.code = "expiry_delayed", .is_critical = true},
    [CONDITION_NO_THREADS] = {.code = "no_threads", .is_critical = true},

    [CONDITION_OTHER_CLUSTER] = {.code = "other_cluster"},
    [CONDITION_TAKEOVER_INCOMPLETE] = {.code = "takeover_incomplete"},
    [CONDITION_OLD_COPY] = {.code = "old_copy"},
    [CONDITION_LINK_BROKEN] = {.code = "link_broken"},
    [CONDITION_DISK_TOO_SLOW] = {.code = "disk_too_slow"},
    [CONDITION_LITTLE_SPACE] = {.code = "little_space"},
    [CONDITION_NO_HOLES] = {.code = "no_holes"},
    [CONDITION_MEMBER_SHORT_OF_SPACE] = {.code = "member_short_of_space"},
    [CONDITION_HISTORY_CUT_FOR_SPACE] = {.code = "history_cut_for_space",
                                         .public_message =
                                             "history retention is far shorter than -history-time, for lack of space; "
                                             "an administrator can see who filled the history"},
    [CONDITION_HISTORY_CUT_FOR_SIZE] = {.code = "history_cut_for_size",
                                        .public_message =
                                            "history retention is far shorter than -history-time, because the history "
                                            "has reached -history-size; an administrator can see who filled it"},
    [CONDITION_CLOCK_DIFFERS] = {.code = "clock_differs"},
    [CONDITION_DNS_FAILS] = {.code = "dns_fails"},
    [CONDITION_REQUEST_MEMORY_EXHAUSTED] = {.code = "request_memory_exhausted"},
    [CONDITION_MANY_CONNECTIONS] =
        {.code = "many_connections",
         .public_message =
             "the connection limit is nearly reached; an administrator can see who holds the connections"},
    [CONDITION_LOG_FILE_UNWRITABLE] = {.code = "log_file_unwritable",
                                       .public_message =
                                           "a log file cannot be written; an administrator can see the cause"},

    [CONDITION_ERASURE_BLOCKED] = {.code = "erasure_blocked",
                                   .public_message = "old values cannot be erased; an administrator can see the cause"},
    [CONDITION_STORE_NEARLY_FULL] = {.code = "store_nearly_full"},
    [CONDITION_PREFIX_NEARLY_FULL] =
        {.code = "prefix_nearly_full",
         .public_message = "a prefix is near its quota, or has reached it; an administrator can see which"},
    [CONDITION_DISK_NEARLY_FULL] = {.code = "disk_nearly_full"},
    [CONDITION_ERASURE_PENDING] = {.code = "erasure_pending"},
    [CONDITION_DATA_WAS_MISSING] = {.code = "data_was_missing"},
    [CONDITION_DATA_SET_ASIDE] = {.code = "data_set_aside"},
    [CONDITION_ETCD_FILES_REMAIN] = {.code = "etcd_files_remain"},
    [CONDITION_FORCE_FLAG_IGNORED] = {.code = "force_new_cluster_ignored"},
    [CONDITION_PEER_URL_UNUSED] = {.code = "peer_url_unused"},
    [CONDITION_OPEN_PEER_PORT] = {.code = "open_peer_port"},
    [CONDITION_INEFFECTIVE_PROTECTION] = {.code = "ineffective_protection"},
    [CONDITION_KEY_FILE_EXPOSED] = {.code = "key_file_exposed"},
    [CONDITION_RESTORED_WITHOUT_AUTH] = {.code = "restored_without_auth"},
    [CONDITION_BACKUP_FAILS] = {.code = "backup_fails",
                                .public_message = "scheduled backups fail; an administrator can see the cause"},
    [CONDITION_BACKUP_OVERDUE] = {.code = "backup_overdue"},
    [CONDITION_BACKUP_COMMAND_FAILS] = {.code = "backup_command_fails",
                                        .public_message = "-backup-command fails; an administrator can see the cause"},
    [CONDITION_ARCHIVE_DISPROVED] = {.code = "archive_disproved"},
    [CONDITION_ARCHIVE_MISSING] = {.code = "archive_missing"},
    [CONDITION_ARCHIVE_LATE] = {.code = "archive_late"},
    [CONDITION_AUDIT_LOG_FAILS] = {.code = "audit_log_fails",
                                   .public_message =
                                       "the audit log cannot be written; an administrator can see the cause"},
    [CONDITION_AUDIT_LOG_GAP] = {.code = "audit_log_gap"},
    [CONDITION_OPTIONS_DIFFER] = {.code = "options_differ"},
    [CONDITION_USERS_DIFFER] = {.code = "users_differ"},
    [CONDITION_USERS_FILE_REFUSED] =
        {.code = "users_file_refused",
         .public_message =
             "the users file was rejected, and would prevent the next start; an administrator can see the cause"},
    [CONDITION_DOUBTFUL_PERMISSION] =
        {.code = "doubtful_right",
         .public_message =
             "a permission in the users file is probably a mistake; an administrator can see the details"},
    [CONDITION_USERS_INACTIVE] = {.code = "users_inactive",
                                  .public_message = "users that were imported from etcd are inactive and cannot log "
                                                    "in; an administrator can see their names and activate them"},
    [CONDITION_ADMINISTRATORS_EXPIRE] = {.code = "administrators_expire",
                                         .public_message = "the tokens of all administrators expire; an administrator "
                                                           "can see the details"},
    [CONDITION_TOKEN_EXPIRES] = {.code = "token_expires",
                                 .public_message =
                                     "a token that is in use expires soon; an administrator can see the details"},
    [CONDITION_SECRET_FILE_REFUSED] = {.code = "secret_file_refused"},
    [CONDITION_TLS_FILES_REFUSED] = {.code = "tls_files_refused"},
    [CONDITION_CERTIFICATE_HELD_BACK] = {.code = "certificate_held_back"},
    [CONDITION_CERTIFICATE_ENDS] = {.code = "certificate_ends"},
    [CONDITION_CERTIFICATE_OTHER_HOST] = {.code = "certificate_other_host"},
    [CONDITION_CLIENT_CA_EXPIRES] = {.code = "client_authority_ends"},
    [CONDITION_MEMBER_CA_EXPIRES] = {.code = "member_authority_ends"},
    [CONDITION_PEER_FILES_REJECTED] = {.code = "peer_files_rejected"},
    [CONDITION_PEER_CERTIFICATE_UNSUITABLE] = {.code = "peer_certificate_unsuitable"},
    [CONDITION_PEER_CERTIFICATE_EXPIRES] = {.code = "peer_certificate_expires"},
};
