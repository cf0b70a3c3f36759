#include "api/call_names.h"

static const struct {
    const char *name;
    enum call_type_kind kind;
} calls[PLAIN_CALLS] = {
    [PLAIN_OTHER] = {"other", CALL_KIND_OTHER},      [PLAIN_GET] = {"get", CALL_KIND_READ},
    [PLAIN_LIST] = {"list", CALL_KIND_READ},         [PLAIN_HISTORY] = {"history", CALL_KIND_READ},
    [PLAIN_BACKUP] = {"backup", CALL_KIND_OTHER},    [PLAIN_SET] = {"set", CALL_KIND_WRITE},
    [PLAIN_DELETE] = {"delete", CALL_KIND_WRITE},    [PLAIN_DELETE_PREFIX] = {"delete-prefix", CALL_KIND_WRITE},
    [PLAIN_TXN] = {"txn", CALL_KIND_WRITE},          [PLAIN_BULK] = {"bulk", CALL_KIND_WRITE},
    [PLAIN_UNDO] = {"undo", CALL_KIND_WRITE},        [PLAIN_RESTORE] = {"restore", CALL_KIND_OTHER},
    [PLAIN_RENEW] = {"renew", CALL_KIND_OTHER},      [PLAIN_MEMBERS] = {"members", CALL_KIND_OTHER},
    [PLAIN_WAIT] = {"wait", CALL_KIND_WAIT},         [PLAIN_WATCH] = {"watch", CALL_KIND_WAIT},
    [PLAIN_ACTIVITY] = {"activity", CALL_KIND_WAIT},
};

void call_names_find_types(struct counts *counts, const struct call_type *types[PLAIN_CALLS])
{
    for (unsigned call = 0; call < PLAIN_CALLS; call++)
        types[call] = counts_define(
            counts, (struct call_type){.api = "plain", .name = calls[call].name, .kind = calls[call].kind});
}
