/* POST /undo: puts the keys of a revision or of prefixes back as they were, at one new revision.
 *
 * The leader first works out a plan. That shows the keys, whose permissions are checked here, and
 * is the response to a dry run. If other writes have outdated it when its entry is applied, the
 * entry changes nothing, and the request begins again with a new plan. */
#include <inttypes.h>
#include <stdcountof.h>

#include "api/exchange/access.h"
#include "api/exchange/body.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/history/filter_query.h"
#include "api/history/past.h"
#include "api/history/undo_txn.h"
#include "api/limits.h"
#include "api_common/json_text.h"
#include "server/service/service_history.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"

/* The first keys of one action, as the items of a JSON array. */
struct named_keys {
    struct bytes items;
    unsigned count;
    size_t size_in_text; /* of the first UNDO_IN_TEXT_MAX items */
};

struct undo_request {
    struct exchange *x;
    struct filter_query choice;
    struct service_undo undo;
    uint64_t diff_keys_max; /* 0: no values are asked for */
    bool may_skip;          /* keys with a TTL or a lease */

    /* Of the present plan. */
    struct service_undo_plan plan;
    struct undo_txn txn; /* with UNDO_INCLUDES_TTLS */
    struct named_keys named[UNDO_ACTIONS];
    struct bytes diff; /* the items of a JSON array */
    uint64_t diff_keys;
    bool may_fill;
    bool checks_each_key; /* the user's permissions do not cover all that it may have */
    bool is_forbidden;
    bool has_unreadable_key;
};

/* ---- the plan ---- */

/* Ends the object that is open. */
static void append_value(struct bytes *out, struct view value)
{
    jsonl_append_value(out, &(struct jsonl_value){.value = value}, SIZE_MAX);
    out->size--; /* the line goes on */
}

/* As the line that the history will have of the change. */
static void note_values(struct undo_request *u, const struct undone_key *k)
{
    struct bytes *out = &u->diff;

    if (u->diff_keys == u->diff_keys_max || out->size >= UNDO_DIFF_MAX_BYTES)
        return;
    request_notes_read(&u->x->notes, u->x->api->options.audit_reads, (struct key_span){.key = k->key});
    if (u->diff_keys > 0)
        bytes_append_char(out, ',');
    u->diff_keys++;
    json_text_begin(out);
    json_text_key(out, "key", k->key);
    if (record_exists(&k->now)) {
        json_text_name(out, "previous");
        json_text_begin(out);
        json_text_number(out, "etag", k->now.revision);
        append_value(out, k->now.value);
    }
    if (record_exists(&k->then)) {
        append_value(out, k->then.value);
    } else {
        json_text_flag(out, "deleted", true);
        json_text_end(out);
    }
}

static void name_key(struct named_keys *named, struct view key)
{
    if (named->count == UNDO_NAMED_MAX)
        return;
    bytes_append_text(&named->items, named->count == 0 ? "\"" : ",\"");
    key_encode(&named->items, key);
    bytes_append_char(&named->items, '"');
    named->count++;
    if (named->count <= UNDO_IN_TEXT_MAX)
        named->size_in_text = named->items.size;
}

static void note_key(void *request, enum undo_action action, const struct undone_key *k)
{
    struct undo_request *u = request;

    if (u->checks_each_key && !u->is_forbidden)
        u->is_forbidden = !users_may_key(u->x->api->users, &u->x->user, PERMISSION_WRITE, k->key);
    if (u->checks_each_key && !u->has_unreadable_key)
        u->has_unreadable_key = !users_may_key(u->x->api->users, &u->x->user, PERMISSION_READ, k->key);
    name_key(&u->named[action], k->key);
    if (action != UNDO_RESTORE && action != UNDO_DELETE)
        return;
    note_values(u, k);
    if (u->undo.ttls == UNDO_INCLUDES_TTLS)
        undo_txn_add(&u->txn, k);
}

static void forget_plan(struct undo_request *u)
{
    service_undo_plan_clear(&u->plan);
    undo_txn_clear(&u->txn);
    bytes_clear(&u->diff);
    bytes_init(&u->diff, BYTES_NO_LIMIT);
    u->diff_keys = 0;
    for (size_t i = 0; i < countof(u->named); i++) {
        bytes_clear(&u->named[i].items);
        u->named[i] = (struct named_keys){.items.limit = BYTES_NO_LIMIT};
    }
}

/* A refusal names the first keys in its text, too, as that is all that curl shows by default. */
static void append_first_keys(struct bytes *text, const struct named_keys *named)
{
    bytes_append(text, named->items.data, named->size_in_text);
    bytes_append_text(text, named->count > UNDO_IN_TEXT_MAX ? " and more; " : "; ");
}

static void send_conflict(struct undo_request *u, const char *code, struct bytes *text, const struct bytes *fields)
{
    bytes_append_char(text, '\0');
    response_send_error_as(u->x->request, &(struct error_response){.status = 409,
                                                                   .code = code,
                                                                   .text = (const char *)text->data,
                                                                   .fields = bytes_view(fields),
                                                                   .stamp = &u->x->scratch->result.stamp});
}

static void refuse_skipped(struct undo_request *u)
{
    const struct named_keys *named = &u->named[UNDO_SKIP];
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT}, fields = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&text, "raftd: nothing was undone, as it would skip keys with a TTL or a lease: ");
    append_first_keys(&text, named);
    if (u->undo.ttls == UNDO_INCLUDES_TTLS)
        bytes_append_text(&text, "a lease cannot be restored, so add skip-ttl to undo the other keys");
    else
        bytes_append_text(&text, "add skip-ttl to undo the other keys, or include-ttl to undo these too");
    json_text_number(&fields, "skipped", u->plan.effect.keys[UNDO_SKIP]);
    json_text_array(&fields, "skipped_keys", bytes_view(&named->items));
    send_conflict(u, "has_ttl", &text, &fields);
}

static void refuse_changed(struct undo_request *u)
{
    const struct named_keys *named = &u->named[UNDO_CHANGED];
    const uint64_t changed = u->plan.effect.keys[UNDO_CHANGED];
    const uint64_t since = u->undo.scope == UNDO_PREFIX ? u->undo.seen : u->undo.revision;
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT}, fields = {.limit = BYTES_NO_LIMIT};
    /* The compact revision's own changes are kept, but not the state of all keys before them. */
    const bool reaches_before =
        u->undo.scope == UNDO_REVISION && since > u->x->scratch->result.metadata.compact_revision;

    bytes_printf(&text, "raftd: nothing was undone, as %" PRIu64 " %s changed since revision %" PRIu64 ": ", changed,
                 changed == 1 ? "key has" : "keys have", since);
    append_first_keys(&text, named);
    if (u->undo.scope == UNDO_PREFIX)
        bytes_append_text(&text, "check a new dry run, or omit seen");
    else if (reaches_before)
        bytes_printf(&text, "POST /undo?prefix=P&to=%" PRIu64 " undoes the later changes, too", since - 1);
    else
        bytes_printf(&text,
                     "the history begins at that revision, and GET /history/?revision=%" PRIu64
                     "&previous returns the previous values",
                     since);
    json_text_number(&fields, "changed", changed);
    json_text_array(&fields, "changed_keys", bytes_view(&named->items));
    if (reaches_before)
        json_text_number(&fields, "to", since - 1);
    send_conflict(u, "changed", &text, &fields);
}

/* False: the request is answered. A user without permission for one of the keys learns nothing
 * about any of them. */
static bool make_plan(struct undo_request *u)
{
    struct exchange *x = u->x;

    forget_plan(u);
    u->checks_each_key = !users_may(x->api->users, &x->user, PERMISSION_WRITE, u->undo.prefix) ||
                         !users_may(x->api->users, &x->user, PERMISSION_READ, u->undo.prefix);
    service_undo_plan(x->api->node, &u->undo, note_key, u, &u->plan, &x->scratch->result);
    if (!result_is_ok(x, OPERATION_WRITE))
        return false;
    if (u->is_forbidden) {
        access_forbid_unnamed(x, PERMISSION_WRITE, "every key that this would undo");
        return false;
    }
    if (u->has_unreadable_key) {
        access_forbid_unnamed(x, PERMISSION_READ, "every key that the response would list");
        return false;
    }
    if (u->plan.effect.keys[UNDO_CHANGED] > 0) {
        refuse_changed(u);
        return false;
    }
    if (u->plan.effect.keys[UNDO_SKIP] > 0 && !u->may_skip) {
        refuse_skipped(u);
        return false;
    }
    if (u->undo.ttls == UNDO_INCLUDES_TTLS && !undo_txn_check_size(&u->txn, x))
        return false;
    if (!service_undo_is_within_quotas(x->api->node, &u->plan, &x->scratch->result)) {
        refuse_result(x, OPERATION_WRITE);
        return false;
    }
    return true;
}

/* ---- the response ---- */

static void respond_to_undo(struct undo_request *u, const struct undo_plan *effect)
{
    const struct service_result *result = &u->x->scratch->result;
    struct bytes *out = &u->x->scratch->text;

    bytes_reset(out);
    json_text_begin(out);
    json_text_number(out, "revision", result->store_revision);
    if (u->undo.scope == UNDO_PREFIX) {
        past_add_header(u->x);
        json_text_number(out, "to", result->at);
    }
    json_text_number(out, "restored", effect->keys[UNDO_RESTORE]);
    json_text_number(out, "deleted", effect->keys[UNDO_DELETE]);
    json_text_number(out, "skipped", effect->keys[UNDO_SKIP]);
    if (u->undo.is_dry_run) {
        json_text_array(out, "restored_keys", bytes_view(&u->named[UNDO_RESTORE].items));
        json_text_array(out, "deleted_keys", bytes_view(&u->named[UNDO_DELETE].items));
    }
    json_text_array(out, "skipped_keys", bytes_view(&u->named[UNDO_SKIP].items));
    if (u->undo.user.size > 0) {
        json_text_number(out, "left", effect->keys[UNDO_LEAVE]);
        json_text_array(out, "left_keys", bytes_view(&u->named[UNDO_LEAVE].items));
    }
    if (u->may_fill)
        json_text_flag(out, "may_fill", true);
    if (u->diff_keys_max > 0)
        json_text_array(out, "diff", bytes_view(&u->diff));
    json_text_end_line(out);
    response_send(
        u->x->request,
        &(struct response){.status = 200, .type = TYPE_JSON, .body = bytes_view(out), .stamp = &result->stamp});
}

/* False: the plan was outdated, and the request is not answered. */
static bool follow_plan(struct undo_request *u)
{
    struct service_result *result = &u->x->scratch->result;
    const struct origin origin = exchange_origin(u->x);
    struct undo_plan effect = u->plan.effect;
    const bool changes_keys = effect.keys[UNDO_RESTORE] > 0 || effect.keys[UNDO_DELETE] > 0;

    if (changes_keys && u->undo.is_dry_run) {
        const enum service_undo_space room = service_undo_space(u->x->api->node, &u->plan);

        u->may_fill = room == UNDO_MAY_FILL;
        if (room == UNDO_LACKS_SPACE)
            result->code = SERVICE_NO_SPACE;
    } else if (changes_keys && u->undo.ttls == UNDO_INCLUDES_TTLS) {
        undo_txn_write(&u->txn, u->x);
    } else if (changes_keys) {
        service_undo(u->x->api->node, &u->plan, &origin, result);
        effect.keys[UNDO_RESTORE] = result->applied.restored;
        effect.keys[UNDO_DELETE] = result->applied.deleted;
        effect.keys[UNDO_SKIP] = result->applied.skipped;
    }
    if (result->code == SERVICE_CONDITION_FAILED)
        return false;
    if (result_is_ok(u->x, OPERATION_WRITE))
        respond_to_undo(u, &effect);
    return true;
}

static void run(struct undo_request *u)
{
    for (unsigned plans = 0; plans < UNDO_PLANS_MAX; plans++)
        if (!make_plan(u) || follow_plan(u))
            return;
    response_send_error(
        u->x->request, 429, "busy",
        "other clients change these keys faster than the undo is planned, nothing was changed: try again");
}

/* ---- the request ---- */

static bool take_revision(struct exchange *x, struct service_undo *undo)
{
    static const char *const of_prefix[] = {"prefix", "to", "all", "by", "seen"};

    for (size_t i = 0; i < countof(of_prefix); i++) {
        if (query_has(x->head->query, of_prefix[i])) {
            response_send_invalid(x->request, "revision takes no %s: undo either revision=N, or prefix=P&to=AT",
                                  of_prefix[i]);
            return false;
        }
    }
    undo->scope = UNDO_REVISION;
    return past_take_revision(x, "revision", &undo->revision);
}

static bool take_prefixes(struct exchange *x, struct filter_query *choice, struct service_undo *undo)
{
    bool all = false;

    if (!filter_query_take_prefixes(x, choice) || !exchange_flag(x, "all", &all) ||
        !filter_query_take_user(x, "by", choice))
        return false;
    if (!past_take_as_of(x, "to", &undo->to) || !past_take_revision(x, "seen", &undo->seen))
        return false;
    if (undo->to.kind == AS_OF_CURRENT) {
        response_send_invalid(x->request,
                              "specify what to undo: ?revision=N, or ?prefix=P&to=AT with a revision or a time");
        return false;
    }
    if (choice->has_all_keys && !all) {
        response_send_invalid(x->request, "specify the keys: prefix=P for keys that begin with P, or all");
        return false;
    }
    undo->scope = UNDO_PREFIX;
    undo->prefix = choice->rows.prefix;
    undo->more_prefixes = choice->rows.more_prefixes;
    undo->user = choice->rows.user;
    return filter_query_is_allowed(x, PERMISSION_WRITE, choice) && filter_query_is_allowed(x, PERMISSION_READ, choice);
}

static bool take_diff(struct exchange *x, struct undo_request *u)
{
    bool has_diff = false;

    if (!exchange_flag(x, "diff", &has_diff))
        return false;
    if (has_diff && !u->undo.is_dry_run) {
        response_send_invalid(x->request, "diff applies only to a dry run: add dry-run");
        return false;
    }
    if (!has_diff && query_has(x->head->query, "limit")) {
        response_send_invalid(x->request, "limit applies only to diff: an undo changes all of its keys, or none");
        return false;
    }
    u->diff_keys_max = has_diff ? UNDO_DIFF_KEYS_DEFAULT : 0;
    return exchange_limit(x, &u->diff_keys_max);
}

static bool take_ttls(struct exchange *x, struct undo_request *u)
{
    bool includes = false;

    if (!exchange_flag(x, "include-ttl", &includes))
        return false;
    u->undo.ttls = includes ? UNDO_INCLUDES_TTLS : UNDO_SKIPS_TTLS;
    return exchange_flag(x, "skip-ttl", &u->may_skip);
}

static bool take_request(struct exchange *x, struct undo_request *u)
{
    if (body_is_announced(x)) { /* "curl -d dry-run" must not undo */
        response_send_invalid(x->request, "POST /undo takes no body: parameters follow the ?");
        return false;
    }
    if (exchange_has_condition(x)) {
        response_send_invalid(x->request,
                              "If-Match and If-None-Match are for one key: an undo of a prefix takes seen=N");
        return false;
    }
    if (!exchange_flag(x, "dry-run", &u->undo.is_dry_run) || !take_diff(x, u) || !take_ttls(x, u))
        return false;
    if (query_has(x->head->query, "revision"))
        return take_revision(x, &u->undo);
    return take_prefixes(x, &u->choice, &u->undo);
}

void api_undo_post(struct exchange *x)
{
    struct undo_request u = {.x = x};

    if (take_request(x, &u))
        run(&u);
    forget_plan(&u);
    filter_query_clear(&u.choice);
}
