#include "etcd/rpc/method_table.h"

#include <stdio.h>

#include "base/text.h"

#define PATH_SHOWN_SIZE 100 /* of a client's path in an error, with the NUL */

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

void method_explain_missing(struct view path, char *text, size_t size)
{
    char shown[PATH_SHOWN_SIZE] = "";

    path = without_old_prefix(path);
    if (path.size > 0)
        snprintf(shown, sizeof shown, "%.*s", (int)path.size, (const char *)path.data);
    snprintf(text, size, "raftd does not implement %s: raftd-etcd(7) lists the supported methods", shown);
}
