#include "api/exchange/plain_types.h"

static const struct {
    const char *name;
    enum request_kind kind;
} rows[PLAIN_TYPES] = {
    [PLAIN_OTHER] = {"other", REQUEST_KIND_OTHER},      [PLAIN_GET] = {"get", REQUEST_KIND_READ},
    [PLAIN_LIST] = {"list", REQUEST_KIND_READ},         [PLAIN_HISTORY] = {"history", REQUEST_KIND_READ},
    [PLAIN_BACKUP] = {"backup", REQUEST_KIND_OTHER},    [PLAIN_SET] = {"set", REQUEST_KIND_WRITE},
    [PLAIN_DELETE] = {"delete", REQUEST_KIND_WRITE},    [PLAIN_DELETE_PREFIX] = {"delete-prefix", REQUEST_KIND_WRITE},
    [PLAIN_TXN] = {"txn", REQUEST_KIND_WRITE},          [PLAIN_BULK] = {"bulk", REQUEST_KIND_WRITE},
    [PLAIN_UNDO] = {"undo", REQUEST_KIND_WRITE},        [PLAIN_RESTORE] = {"restore", REQUEST_KIND_OTHER},
    [PLAIN_RENEW] = {"renew", REQUEST_KIND_OTHER},      [PLAIN_MEMBERS] = {"members", REQUEST_KIND_OTHER},
    [PLAIN_WAIT] = {"wait", REQUEST_KIND_WAIT},         [PLAIN_WATCH] = {"watch", REQUEST_KIND_WAIT},
    [PLAIN_ACTIVITY] = {"activity", REQUEST_KIND_WAIT}, [PLAIN_USERS] = {"users", REQUEST_KIND_OTHER},
};

void plain_types_define(struct counts *counts, const struct request_type *types[PLAIN_TYPES])
{
    for (unsigned i = 0; i < PLAIN_TYPES; i++)
        types[i] =
            counts_define(counts, (struct request_type){.api = "plain", .name = rows[i].name, .kind = rows[i].kind});
}
