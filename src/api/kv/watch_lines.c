#include "api/kv/watch_lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "api/exchange/exchange.h"
#include "api/kv/watch_time.h"
#include "api/kv/watch_users.h"
#include "api/limits.h"
#include "api_common/feed.h"
#include "api_common/json_text.h"
#include "api_common/watches.h"
#include "base/check.h"
#include "base/clock.h"
#include "wire/base64.h"
#include "wire/changes.h"
#include "wire/jsonl/jsonl.h"

/* The fields that a watch with the parameter `details` adds to its revision lines. */
struct details {
    bool are_wanted;
    bool has_named_cluster;
    struct watch_time time;
    /* The state of the users as of the last check, and whether the client has yet to learn it. */
    struct auth_metadata auth;
    bool is_auth_new;
    uint64_t auth_check_ms; /* when the next check is due */
    bool are_users_wanted;
    struct watch_users users;
};

struct watcher {
    struct watch watch;
    struct api_context *api;
    struct stream *stream;
    struct user user;
    struct meter *meter;
    char ip[ADDRESS_IP_MAX];
    uint64_t progress_ms; /* when the revision is sent even without a change */
    bool is_to_end;       /* at the next revision: the member stops, or is cut off or behind */
    bool has_ended;       /* the present piece is the last */
    bool is_broken;       /* it has ended where no stream may: within a line or a revision */
    /* How much of a value it has sent; 0: it is between lines. The feed keeps the value. */
    struct jsonl_value line;
    struct details details;
    uint8_t prefix[];
};

void watch_lines_append_revision(struct bytes *out, uint64_t index)
{
    json_text_begin(out);
    json_text_number(out, "revision", index);
    json_text_end_line(out);
}

static struct feed *feed_of(const struct watcher *w)
{
    return &w->api->watches.feed;
}

static bool is_allowed(const struct watcher *w)
{
    return users_may(w->api->users, &w->user, PERMISSION_READ, w->watch.keys.prefix);
}

static bool progress_is_due(const struct watcher *w)
{
    return w->is_to_end || w->api->loop->now_ms >= w->progress_ms;
}

static void postpone_progress(struct watcher *w)
{
    unsigned interval_ms = w->api->options.watch_progress_ms;

    if (w->details.are_wanted)
        interval_ms = MIN(interval_ms, API_WATCH_DETAILS_MS);
    w->progress_ms = w->api->loop->now_ms + interval_ms;
}

/* ---- details ---- */

static bool is_admin(const struct watcher *w)
{
    return users_may(w->api->users, &w->user, PERMISSION_ADMIN, NO_KEY);
}

/* A change of users is no change of keys, so the feed does not report it. */
static void check_auth(struct watcher *w)
{
    struct details *d = &w->details;

    d->auth_check_ms = w->api->loop->now_ms + API_WATCH_DETAILS_MS;
    if (!is_admin(w))
        return;

    const struct auth_metadata auth = feed_reach(feed_of(w)).metadata.auth;
    if (auth.revision != d->auth.revision || auth.is_on != d->auth.is_on)
        d->is_auth_new = true;
    d->auth = auth;
}

static void append_cluster(struct watcher *w, struct bytes *out)
{
    struct service_stamp stamp;

    service_stamp(w->api->node, &stamp);
    json_text_number(out, "cluster", stamp.cluster);
    w->details.has_named_cluster = true;
}

/* A step is in the revision line of its entry, so a resumed watch neither misses nor repeats it. */
static void append_step(struct watcher *w, const struct auth_step *step, struct bytes *out)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    auth_step_append(&encoded, step);
    base64_encode(&text, bytes_view(&encoded));
    watch_time_record_change(&w->details.time, step->time_ms);
    json_text_begin(out);
    json_text_number(out, "revision", step->index);
    jsonl_append_origin(out, &(struct origin){.time_ms = step->time_ms});
    json_text_number(out, "auth_state", auth_state_of(&step->auth));
    json_text_string(out, "auth_change", bytes_view(&text));
    json_text_end_line(out);
}

/* Call it before any line of the entry `until`. */
static void append_steps(struct watcher *w, raft_index until, struct bytes *out)
{
    struct auth_step step;

    while (w->details.are_users_wanted && watch_users_take(&w->details.users, until, &step)) {
        if (is_admin(w))
            append_step(w, &step, out);
    }
}

static void append_detailed_revision(struct watcher *w, struct bytes *out)
{
    struct details *d = &w->details;

    if (w->api->loop->now_ms >= d->auth_check_ms)
        check_auth(w);
    append_steps(w, w->watch.index, out);
    json_text_begin(out);
    json_text_number(out, "revision", w->watch.index);
    if (!d->has_named_cluster)
        append_cluster(w, out);
    jsonl_append_origin(out, &(struct origin){.time_ms = d->time.time_ms});
    if (d->is_auth_new) {
        json_text_number(out, "auth_revision", d->auth.revision);
        json_text_flag(out, "auth_enabled", d->auth.is_on);
    }
    d->is_auth_new = false;
    if (d->are_users_wanted && is_admin(w))
        json_text_number(out, "auth_state", d->users.state);
    json_text_end_line(out);
}

/* ---- lines ---- */

static bool is_within_line(const struct watcher *w)
{
    return w->line.sent > 0;
}

static void append_value(struct watcher *w, const struct key_change *change, struct bytes *out)
{
    w->line.value = change->record.value;
    if (jsonl_append_value(out, &w->line, WATCH_PIECE_BYTES))
        w->line = (struct jsonl_value){};
    else
        feed_put_back(feed_of(w), &w->watch);
}

static void append_head(struct watcher *w, const struct key_change *change, struct bytes *out)
{
    append_steps(w, change->record.revision, out);
    jsonl_append_head(out, &change->record);
    if (!w->details.are_wanted)
        return;
    jsonl_append_details(out, change);
    watch_time_record_change(&w->details.time, change->origin.time_ms);
}

static void append_change(struct watcher *w, const struct key_change *change, struct bytes *out)
{
    if (!is_within_line(w))
        append_head(w, change, out);
    switch (change->kind) {
    case KEY_SET:
        append_value(w, change, out);
        break;
    case KEY_DELETED:
        json_text_flag(out, "deleted", true);
        json_text_end_line(out);
        break;
    case KEY_EXPIRED:
        json_text_flag(out, "deleted", true);
        json_text_flag(out, "expired", true);
        json_text_end_line(out);
        break;
    }
}

static void append_revision(struct watcher *w, struct bytes *out)
{
    if (w->details.are_wanted)
        append_detailed_revision(w, out);
    else
        watch_lines_append_revision(out, w->watch.index);
    postpone_progress(w);
    w->has_ended = w->is_to_end;
}

static void append_gone(struct watcher *w, struct bytes *out)
{
    const struct metadata metadata = feed_reach(feed_of(w)).metadata;

    w->has_ended = true;
    w->is_broken = is_within_line(w);
    json_text_begin(out);
    json_text_flag(out, "gone", true);
    json_text_number(out, "floor", metadata.compact_revision);
    json_text_end_line(out);
}

static void append_expiry(const struct watcher *w, struct bytes *out)
{
    const struct why why = users_explain_expiry(&w->user);

    json_text_begin(out);
    json_text_string(out, "error", view_of_text("unauthorized"));
    json_text_string(out, "cause", view_of_text("token_expired"));
    json_text_string(out, "message", view_of_text(why.text));
    json_text_end_line(out);
}

static void note_idle(struct watcher *w, struct bytes *out)
{
    append_steps(w, w->watch.index, out); /* their times precede the confirmed one */

    const bool has_new_time = w->details.are_wanted && watch_time_record_idle(&w->details.time);

    if (has_new_time || progress_is_due(w))
        append_revision(w, out);
}

static void note_waiting(struct watcher *w, struct bytes *out)
{
    if (w->watch.open == 0) {
        if (progress_is_due(w))
            append_revision(w, out);
    } else if (watches_are_cut_off(&w->api->watches)) {
        /* The rest of the revision may never come. */
        w->has_ended = true;
        w->is_broken = true;
    }
}

/* Appends the line for the next result of the feed, if it has one. */
static enum feed_result append_next(struct watcher *w, struct bytes *out)
{
    struct key_change change;
    const enum feed_result result = feed_next(feed_of(w), &w->watch, &change);

    switch (result) {
    case FEED_CHANGE:
        append_change(w, &change, out);
        if (!is_within_line(w))
            w->api->counts->watch_events++;
        break;
    case FEED_REVISION:
        append_revision(w, out);
        break;
    case FEED_SKIPPED:
        if (w->watch.open == 0 && progress_is_due(w))
            append_revision(w, out);
        break;
    case FEED_IDLE:
        note_idle(w, out);
        break;
    case FEED_WAITING:
        note_waiting(w, out);
        break;
    case FEED_COMPACTED:
        append_gone(w, out);
        break;
    }
    return result;
}

/* ---- pieces ---- */

/* Returns whether the feed has more for the watch at once. */
static bool make_piece(struct watcher *w, uint64_t until_us, struct bytes *out)
{
    const bool may_read = is_allowed(w);

    if (w->details.are_wanted && !w->details.has_named_cluster)
        append_detailed_revision(w, out);
    /* A line that does not fit fills the piece, so no other follows it. */
    while (out->size < WATCH_PIECE_BYTES && !w->has_ended) {
        enum feed_result result;

        if (!may_read && !is_within_line(w)) {
            if (users_has_expired(w->api->users, &w->user))
                append_expiry(w, out);
            w->has_ended = true;
            break;
        }
        result = append_next(w, out);
        if (result == FEED_IDLE || result == FEED_WAITING)
            return false;
        if (result != FEED_CHANGE && clock_now_us() >= until_us)
            break;
    }
    return true;
}

static void serve(struct watch *watch, uint64_t until_us)
{
    struct watcher *w = watch->owner;
    struct bytes *piece = &w->api->scratch->text;
    bool has_more;

    if (!stream_is_ready(w->stream))
        return;
    bytes_reset(piece);
    has_more = make_piece(w, until_us, piece);
    if (w->is_broken)
        stream_abort(w->stream);
    else if (w->has_ended)
        stream_send_last(w->stream, bytes_view(piece));
    else if (piece->size > 0 || has_more) /* an empty piece has `drained` called again */
        stream_send(w->stream, bytes_view(piece));
}

/* ---- the stream ---- */

static struct watch_client client_of(const struct watch *watch)
{
    const struct watcher *w = watch->owner;

    return (struct watch_client){.api = "plain", .ip = w->ip, .user = w->user.name};
}

static void *begin(struct http_request *request, struct stream *stream)
{
    struct exchange *x = request->state;
    struct watcher *w = xcalloc(1, sizeof *w + x->key.size);

    memcpy(w->prefix, x->key.data, x->key.size);
    w->watch.owner = w;
    w->watch.serve = serve;
    w->watch.client = client_of;
    w->watch.keys = (struct watched_keys){view_of(w->prefix, x->key.size), KEY_SPAN_ALL};
    w->watch.index = x->watch_since;
    w->api = x->api;
    w->stream = stream;
    w->user = x->user;
    w->meter = x->watch_meter;
    x->watch_meter = NULL;
    snprintf(w->ip, sizeof w->ip, "%s", http_request_ip(request));
    w->details.are_wanted = x->watch_has_details;
    w->details.are_users_wanted = x->watch_has_users;
    watch_users_init(&w->details.users, w->api->node, w->watch.index);
    postpone_progress(w);
    watches_add(&w->api->watches, &w->watch);
    if (w->details.are_wanted)
        watch_time_init(&w->details.time, w->api, &w->watch);
    return w;
}

static void drained(void *watcher)
{
    struct watcher *w = watcher;

    feed_make_due(feed_of(w), &w->watch);
}

static void tick(void *watcher)
{
    struct watcher *w = watcher;
    const bool server_stops = atomic_load(&w->api->http->stage) != HTTP_SERVING;
    const bool is_stuck = w->details.are_wanted && watch_time_is_stuck(&w->details.time);

    w->is_to_end = server_stops || is_stuck || watches_are_cut_off(&w->api->watches);
    if (w->details.are_wanted)
        watch_time_tick(&w->details.time);
    if (progress_is_due(w) || !is_allowed(w))
        feed_make_due(feed_of(w), &w->watch);
}

static void end(void *watcher)
{
    struct watcher *w = watcher;

    if (w->details.are_wanted)
        watch_time_clear(&w->details.time);
    watch_users_clear(&w->details.users);
    watches_remove(&w->api->watches, &w->watch);
    throttle_close_watch(w->meter);
    free(w);
}

const struct stream_protocol watch_lines_protocol = {.begin = begin, .drained = drained, .tick = tick, .end = end};
