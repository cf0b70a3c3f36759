#include "etcd/rpc/rpc_passwords.h"

#include "auth/inquiry.h"
#include "auth/passwords.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_private.h"

static void abandon_inquiry(struct rpc *r)
{
    inquiry_abandon(r->execution.inquiry);
}

static void abandon_hash(struct rpc *r)
{
    password_abandon(r->execution.hash_job);
}

static const struct rpc_wait for_inquiry = {.cancel = abandon_inquiry};
static const struct rpc_wait for_hash = {.cancel = abandon_hash};

static void await(struct rpc *r, const struct rpc_wait *wait, rpc_callback *next)
{
    rpc_begin_wait(r, wait);
    rpc_switch_time(r, TIME_QUEUE);
    r->execution.next = next;
}

static void go_on(struct rpc *r, enum password_outcome outcome, const char *text)
{
    rpc_callback *next = r->execution.next;

    r->execution.next = NULL;
    rpc_switch_time(r, TIME_STORE);
    bytes_reset(&r->fetched);
    bytes_append_text(&r->fetched, text);
    if (outcome == PASSWORD_BUSY)
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    else
        next(r);
    rpc_advance(r);
}

static void on_inquiry_ended(void *rpc, enum password_outcome outcome, const char *token)
{
    struct rpc *r = rpc;

    rpc_end_wait(r, &for_inquiry);
    if (outcome == PASSWORD_DONE)
        (void)users_log_in(r->api->users, token, &r->caller.user);
    go_on(r, outcome, token);
}

static void on_hashed(void *rpc, enum password_outcome outcome, const char *hash)
{
    rpc_end_wait(rpc, &for_hash);
    go_on(rpc, outcome, hash);
}

bool rpc_inquire(struct rpc *r, const struct new_request *request, rpc_callback *next)
{
    if (r->execution.has_inquired)
        return false;
    r->execution.inquiry = request_inquire(r->api, request, &r->caller.user, on_inquiry_ended, r);
    if (r->execution.inquiry == NULL)
        return false;
    r->execution.has_inquired = true;
    await(r, &for_inquiry, next);
    return true;
}

void rpc_log_in(struct rpc *r, struct view name, struct view password, rpc_callback *next)
{
    const struct login login = {.name = name, .password = password, .ip = r->caller.ip};

    r->execution.inquiry = inquiry_begin(r->api->inquiries, &login, on_inquiry_ended, r);
    await(r, &for_inquiry, next);
}

void rpc_hash_password(struct rpc *r, struct view password, rpc_callback *next)
{
    r->execution.hash_job = password_hash(r->api->passwords, password, r->caller.ip, on_hashed, r);
    await(r, &for_hash, next);
}
