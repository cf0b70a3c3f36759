#include "api/exchange/request_families.h"

static const struct {
    const char *name;
    enum request_kind kind;
} rows[REQUEST_FAMILIES] = {
    [FAMILY_OTHER] = {"other", REQUEST_KIND_OTHER},      [FAMILY_GET] = {"get", REQUEST_KIND_READ},
    [FAMILY_LIST] = {"list", REQUEST_KIND_READ},         [FAMILY_HISTORY] = {"history", REQUEST_KIND_READ},
    [FAMILY_BACKUP] = {"backup", REQUEST_KIND_OTHER},    [FAMILY_SET] = {"set", REQUEST_KIND_WRITE},
    [FAMILY_DELETE] = {"delete", REQUEST_KIND_WRITE},    [FAMILY_DELETE_PREFIX] = {"delete-prefix", REQUEST_KIND_WRITE},
    [FAMILY_TXN] = {"txn", REQUEST_KIND_WRITE},          [FAMILY_BULK] = {"bulk", REQUEST_KIND_WRITE},
    [FAMILY_UNDO] = {"undo", REQUEST_KIND_WRITE},        [FAMILY_RESTORE] = {"restore", REQUEST_KIND_OTHER},
    [FAMILY_RENEW] = {"renew", REQUEST_KIND_OTHER},      [FAMILY_MEMBERS] = {"members", REQUEST_KIND_OTHER},
    [FAMILY_WAIT] = {"wait", REQUEST_KIND_WAIT},         [FAMILY_WATCH] = {"watch", REQUEST_KIND_WAIT},
    [FAMILY_ACTIVITY] = {"activity", REQUEST_KIND_WAIT}, [FAMILY_USERS] = {"users", REQUEST_KIND_OTHER},
};

void request_families_define(struct counts *counts, const struct request_type *types[REQUEST_FAMILIES])
{
    for (unsigned i = 0; i < REQUEST_FAMILIES; i++)
        types[i] =
            counts_define(counts, (struct request_type){.api = "plain", .name = rows[i].name, .kind = rows[i].kind});
}
