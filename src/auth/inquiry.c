#include "auth/inquiry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "auth/limits.h"
#include "base/address.h"
#include "base/check.h"
#include "base/clock.h"

TAILQ_HEAD(inquiry_list, inquiry);

struct inquiry {
    struct inquiries *all;
    password_ended *ended;
    void *owner;
    struct inquiry_list *list; /* that it is in; NULL: it waits for `job` */
    TAILQ_ENTRY(inquiry) link;
    struct password_job *job;

    bool has_login;
    struct login login; /* its views are of what follows, and a NUL follows the password */
    char ip[ADDRESS_IP_MAX];
    size_t size;
    uint8_t bytes[];
};

struct inquiries {
    struct loop *loop;
    struct users *users;
    struct passwords *passwords;
    /* A round serves only those that have come before it began. */
    struct inquiry_list for_next_round, in_round, caught_up;
    uint64_t next_round_us; /* at the earliest */
    bool is_in_round;
    inquiry_round *round;
    void *context; /* for `round` */
};

static void put_in(struct inquiry_list *list, struct inquiry *q)
{
    if (q->list != NULL)
        TAILQ_REMOVE(q->list, q, link);
    q->list = list;
    if (list != NULL)
        TAILQ_INSERT_TAIL(list, q, link);
}

static void move_all(struct inquiry_list *from, struct inquiry_list *to)
{
    while (!TAILQ_EMPTY(from))
        put_in(to, TAILQ_FIRST(from));
}

static void free_inquiry(struct inquiry *q)
{
    explicit_bzero(q->bytes, q->size);
    free(q);
}

/* ---- after the round ---- */

static void end_inquiry(struct inquiry *q, enum password_outcome outcome, const char *token)
{
    q->ended(q->owner, outcome, token);
    free_inquiry(q);
}

static bool has_token_of_name(struct users *users, const struct login *login)
{
    struct user user;

    if (!users_auth_enabled(users))
        return false;
    if (login->password.size == 0 || strlen((const char *)login->password.data) < login->password.size)
        return false;
    return users_find(users, login->password, &user) && view_equal(login->name, view_of_text(user.name));
}

/* The member may have learnt of the token while bcrypt ran. */
static void end_check(void *inquiry, enum password_outcome outcome, const char *token)
{
    struct inquiry *q = inquiry;

    if (outcome != PASSWORD_DONE && has_token_of_name(q->all->users, &q->login))
        end_inquiry(q, PASSWORD_DONE, (const char *)q->login.password.data);
    else
        end_inquiry(q, outcome, token);
}

static void go_on(struct inquiry *q)
{
    put_in(NULL, q);
    if (q->has_login && has_token_of_name(q->all->users, &q->login))
        end_inquiry(q, PASSWORD_DONE, (const char *)q->login.password.data);
    else if (q->has_login && users_have_passwords(q->all->users))
        q->job = password_check(q->all->passwords, &q->login, end_check, q);
    else
        end_inquiry(q, PASSWORD_WRONG, "");
}

/* ---- rounds ---- */

void inquiries_end_round(struct inquiries *all)
{
    all->is_in_round = false;
    move_all(&all->in_round, &all->caught_up);
}

static uint64_t round_due_us(const struct inquiries *all)
{
    return all->is_in_round || TAILQ_EMPTY(&all->for_next_round) ? LOOP_NEVER : all->next_round_us;
}

static void begin_round(struct inquiries *all, uint64_t now_us)
{
    move_all(&all->for_next_round, &all->in_round);
    all->is_in_round = true;
    all->round(all->context);
    if (all->is_in_round) /* a round that has ended at once has cost the leader nothing */
        all->next_round_us = now_us + INQUIRY_PAUSE_US;
}

/* ---- for the owner ---- */

static struct view keep(struct view bytes, uint8_t *room)
{
    if (bytes.size > 0)
        memcpy(room, bytes.data, bytes.size);
    return view_of(room, bytes.size);
}

struct inquiry *inquiry_begin(struct inquiries *all, const struct login *login, password_ended *ended, void *owner)
{
    const size_t size = login != NULL ? login->name.size + login->password.size + 1 : 0;
    struct inquiry *q = xcalloc(1, sizeof *q + size);

    CHECK(loop_is_this_thread(all->loop));
    q->all = all;
    q->ended = ended;
    q->owner = owner;
    q->size = size;
    q->has_login = login != NULL;
    if (login != NULL) {
        snprintf(q->ip, sizeof q->ip, "%s", login->ip);
        q->login = (struct login){.name = keep(login->name, q->bytes),
                                  .password = keep(login->password, q->bytes + login->name.size),
                                  .ip = q->ip};
    }
    put_in(&all->for_next_round, q);
    return q;
}

void inquiry_abandon(struct inquiry *inquiry)
{
    if (inquiry->list == NULL)
        password_abandon(inquiry->job);
    put_in(NULL, inquiry);
    free_inquiry(inquiry);
}

/* ---- as a part of the event loop ---- */

static void run_iteration(void *inquiries)
{
    struct inquiries *all = inquiries;

    if (round_due_us(all) != LOOP_NEVER && round_due_us(all) <= clock_now_us())
        begin_round(all, clock_now_us());
    while (!TAILQ_EMPTY(&all->caught_up))
        go_on(TAILQ_FIRST(&all->caught_up));
}

static uint64_t due_us(const void *inquiries)
{
    const struct inquiries *all = inquiries;

    return TAILQ_EMPTY(&all->caught_up) ? round_due_us(all) : LOOP_AT_ONCE;
}

struct inquiries *inquiries_new(struct loop *loop, struct users *users, struct passwords *passwords,
                                inquiry_round *round, void *context)
{
    static const struct loop_part part = {.run = run_iteration, .due_us = due_us};
    struct inquiries *all = xcalloc(1, sizeof *all);

    all->loop = loop;
    all->users = users;
    all->passwords = passwords;
    TAILQ_INIT(&all->for_next_round);
    TAILQ_INIT(&all->in_round);
    TAILQ_INIT(&all->caught_up);
    all->round = round;
    all->context = context;
    loop_add_part(loop, &part, all);
    return all;
}

void inquiries_free(struct inquiries *all)
{
    free(all);
}
