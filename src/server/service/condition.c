#include "server/service/condition.h"

const struct condition_kind condition_kinds[CONDITIONS] = {
    [CONDITION_RESTORED_APART] = {"restored_apart", .is_critical = true, .stops_writes = true},
    [CONDITION_STORE_QUARANTINED] = {"store_quarantined", .is_critical = true},
    [CONDITION_STORES_DIFFER] = {"stores_differ", .is_critical = true},
    [CONDITION_CERTIFICATE_INVALID] = {"certificate_invalid", .is_critical = true},
    [CONDITION_STALLED] = {"stalled", .is_critical = true},
    [CONDITION_NO_SPACE] = {"no_space", .is_critical = true, .stops_writes = true},

    [CONDITION_OTHER_CLUSTER] = {"other_cluster"},
    [CONDITION_OLD_COPY] = {"old_copy"},
    [CONDITION_LITTLE_SPACE] = {"little_space"},
    [CONDITION_NO_HOLES] = {"no_holes"},

    [CONDITION_STORE_NEARLY_FULL] = {"store_nearly_full"},
    [CONDITION_DISK_NEARLY_FULL] = {"disk_nearly_full"},
    [CONDITION_USERS_DIFFER] = {"users_differ"},
    [CONDITION_USERS_FILE_REFUSED] = {"users_file_refused",
                                      .public_message = "the file of -users was refused, and would stop the next "
                                                        "start; an administrator is told why"},
    [CONDITION_DOUBTFUL_RIGHT] = {"doubtful_right", .public_message =
                                                        "a right in the file of -users is hardly what was meant; an "
                                                        "administrator is told which"},
    [CONDITION_SECRET_FILE_REFUSED] = {"secret_file_refused"},
    [CONDITION_TLS_FILES_REFUSED] = {"tls_files_refused"},
    [CONDITION_CERTIFICATE_HELD_BACK] = {"certificate_held_back"},
    [CONDITION_CERTIFICATE_ENDS] = {"certificate_ends"},
    [CONDITION_CERTIFICATE_OTHER_HOST] = {"certificate_other_host"},
    [CONDITION_CLIENT_AUTHORITY_ENDS] = {"client_authority_ends"},
    [CONDITION_MEMBER_AUTHORITY_ENDS] = {"member_authority_ends"},
};
