/* service_quotas.c -- rejects the writes that would make a full prefix grow (state/quotas.h). */
#include <stdio.h>

#include "base/advice.h"
#include "base/check.h"
#include "server/service/growth.h"
#include "server/service/service_private.h"
#include "wire/txn.h"

const struct quota_list *service_quota_list(const struct node *n)
{
    return &n->options.quotas;
}

/* The outcome of the comparisons is not known yet, so the puts of all branches count. */
static quota_set match_steps(const struct quota_list *list, struct view steps)
{
    struct txn_step step;
    quota_set matches = 0;

    while (txn_take(&steps, &step))
        if (step.kind == TXN_PUT && !step.is_lease)
            matches |= quota_list_match(list, step.key);
    return matches;
}

quota_set service_quotas_of(const struct node *n, const struct service_write *w)
{
    const struct quota_list *list = &n->options.quotas;

    if (list->count == 0)
        return 0;
    switch (w->op) {
    case SERVICE_SET:
    case SERVICE_INCREMENT:
        return quota_list_match(list, w->key);
    case SERVICE_TXN:
        return match_steps(list, w->steps);
    case SERVICE_DELETE:
    case SERVICE_COMPACT:
    case SERVICE_ERASE:
    case SERVICE_AUTH:
    case SERVICE_RENEW:
        break;
    }
    return 0;
}

quota_set service_quotas_reject(struct node *n, const struct growth *g)
{
    const quota_set without_relief = g->written & ~g->relieved;
    struct shared *s = node_lock(n);
    quota_set full = quotas_reject(s, growth_of_prefixes(g) | without_relief);

    if (full == 0)
        full = quotas_reject_move(s, g->of_some_key);
    node_unlock_unchanged(n, &s);
    return full;
}

quota_set service_quotas_reject_entry(struct node *n, quota_set wanted, const struct entry *e)
{
    if (wanted == 0)
        return 0;

    struct shared *s = node_lock(n);
    const quota_set full = quotas_full(s, wanted);

    node_unlock_unchanged(n, &s);
    if (full == 0)
        return 0;
    const struct growth g = growth_of_entry(n, e);
    return service_quotas_reject(n, &g);
}

struct quota_name service_quotas_name_first(const struct node *n, quota_set full)
{
    unsigned first = 0;

    CHECK(full != 0);
    while ((full & quota_bit(first)) == 0)
        first++;
    return quota_name(&n->options.quotas.items[first]);
}

void service_quotas_explain(const struct node *n, quota_set full, struct service_result *r)
{
    r->code = SERVICE_PREFIX_FULL;
    snprintf(r->text, sizeof r->text,
             advice("the prefix %s has reached its quota (-max-prefix-size): nothing was changed"),
             service_quotas_name_first(n, full).text);
}
