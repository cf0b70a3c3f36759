#include "etcd/rpc/method_table.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define PATH_SHOWN_SIZE 100 /* of a client's path in an error, with the NUL */
#define ADD_ADVICE      "start the new server with -join, or invite it with raftctl members add"
#define UPDATE_ADVICE   "restart the member with its new -host or port: see MOVING MEMBERS in raftd-operations(7)"

const struct rpc_method *method_of_grpc_path(const struct method_table *table, struct view path)
{
    for (size_t i = 0; i < table->count; i++)
        if (view_equal(path, view_of_text(table->rows[i].grpc_path)))
            return &table->rows[i];
    return NULL;
}

/* etcd 3.2 had the methods for leases below kv/, and some clients still ask there. */
static struct view without_old_prefix(struct view path)
{
    if (view_starts_with(path, view_of_text("kv/lease/")))
        text_skip(&path, "kv/");
    return path;
}

const struct rpc_method *method_of_gateway_path(const struct method_table *table, struct view path)
{
    path = without_old_prefix(path);
    for (size_t i = 0; i < table->count; i++)
        if (table->rows[i].gateway_path != NULL && view_equal(path, view_of_text(table->rows[i].gateway_path)))
            return &table->rows[i];
    return NULL;
}

/* The first row whose word is in the path counts. Case is ignored, so that a word finds the path of
 * gRPC as well as that of the gateway. */
static const char *advice_for(const char *path)
{
    static const struct {
        const char *word, *advice;
    } rows[] = {
        {"memberadd", ADD_ADVICE},
        {"member/add", ADD_ADVICE},
        {"memberupdate", UPDATE_ADVICE},
        {"member/update", UPDATE_ADVICE},
        {"member", "change members with raftctl members"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (strcasestr(path, rows[i].word) != NULL)
            return rows[i].advice;
    return "raftd-etcd(7) lists the supported methods";
}

void method_explain_missing(struct view path, char *text, size_t size)
{
    char shown[PATH_SHOWN_SIZE] = "";

    path = without_old_prefix(path);
    if (path.size > 0)
        snprintf(shown, sizeof shown, "%.*s", (int)path.size, (const char *)path.data);
    snprintf(text, size, "raftd does not implement %s: %s", shown, advice_for(shown));
}
