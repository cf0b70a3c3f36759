/* Jobs wait in a queue of the event loop, and the pool gets one only when it has a free thread. So
 * the many first requests of a client, which all have the same password, cost one bcrypt. */
#include "auth/passwords.h"

#include <crypt.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <unistd.h>

#include "auth/limits.h"
#include "base/address.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/text.h"
#include "front/pool.h"

#define BCRYPT      "$2" /* begins the hashes of all its variants */
#define BCRYPT_MADE "$2b$"

enum job_place { JOB_WAITS, JOB_RUNS, JOB_HAS_ENDED };

struct password_job {
    struct passwords *all;
    password_ended *ended; /* NULL: it was abandoned while it ran */
    void *owner;
    enum job_place place;
    TAILQ_ENTRY(password_job) link; /* unless it runs */
    struct job in_pool;
    uint64_t until_ms;
    uint64_t round; /* in which it is to run; an address has one job in each */
    char ip[ADDRESS_IP_MAX];

    /* While it runs, its thread owns these. */
    bool makes_hash;
    char password[PASSWORD_MAX_BYTES + 1];
    struct user_password expected;   /* of a check; all zero: no password is right */
    uint8_t digest[USERS_HASH_SIZE]; /* of a check, by which it is remembered */
    char hash[CRYPT_OUTPUT_SIZE];    /* that bcrypt has made */
    enum password_outcome outcome;
};

struct kept_bucket {
    uint8_t digests[PASSWORDS_KEPT_WAYS][USERS_HASH_SIZE];
    unsigned count; /* that it has ever taken */
};

struct passwords {
    struct loop *loop;
    struct users *users;
    struct pool pool;
    TAILQ_HEAD(password_jobs, password_job) waiting, ended;
    uint64_t round; /* of the job that has begun last */
    struct kept_bucket kept[PASSWORDS_KEPT_BUCKETS];
};

bool password_is_valid(struct view password)
{
    if (password.size > PASSWORD_MAX_BYTES)
        return false;
    return password.size == 0 || memchr(password.data, '\0', password.size) == NULL;
}

/* ---- right passwords that are remembered ---- */

/* It covers the hash, which has a salt. So it counts for one user, and until its password
 * changes. */
static void make_digest(const struct login *login, const struct user_password *expected, uint8_t out[USERS_HASH_SIZE])
{
    char text[sizeof expected->hash + ADDRESS_IP_MAX + PASSWORD_MAX_BYTES + 2];

    snprintf(text, sizeof text, "%s %s %.*s", expected->hash, login->ip, (int)login->password.size,
             login->password.size > 0 ? (const char *)login->password.data : "");
    users_hash_token(view_of_text(text), out);
    OPENSSL_cleanse(text, sizeof text);
}

static struct kept_bucket *bucket_of(struct passwords *all, const uint8_t digest[USERS_HASH_SIZE])
{
    return &all->kept[codec_get_u64(digest) % PASSWORDS_KEPT_BUCKETS];
}

static bool is_kept(struct passwords *all, const uint8_t digest[USERS_HASH_SIZE])
{
    const struct kept_bucket *bucket = bucket_of(all, digest);

    for (unsigned i = 0; i < MIN(bucket->count, PASSWORDS_KEPT_WAYS); i++)
        if (CRYPTO_memcmp(bucket->digests[i], digest, USERS_HASH_SIZE) == 0)
            return true;
    return false;
}

static void keep(struct passwords *all, const uint8_t digest[USERS_HASH_SIZE])
{
    struct kept_bucket *bucket = bucket_of(all, digest);

    if (!is_kept(all, digest))
        memcpy(bucket->digests[bucket->count++ % PASSWORDS_KEPT_WAYS], digest, USERS_HASH_SIZE);
}

/* False: no password can be right. */
static bool find_expected(struct passwords *all, const struct login *login, struct user_password *out,
                          uint8_t digest[USERS_HASH_SIZE])
{
    if (!password_is_valid(login->password) || !users_password_of(all->users, login->name, out))
        return false;
    make_digest(login, out, digest);
    return strncmp(out->hash, BCRYPT, strlen(BCRYPT)) == 0;
}

bool passwords_recall(struct passwords *all, const struct login *login, struct user_password *out)
{
    uint8_t digest[USERS_HASH_SIZE];

    return find_expected(all, login, out, digest) && is_kept(all, digest);
}

/* ---- in the pool ---- */

/* `setting` is a hash, or a salt. False: libcrypt does not take it. */
static bool run_bcrypt(struct password_job *job, const char *setting)
{
    struct crypt_data *memory = xcalloc(1, sizeof *memory);
    const char *hash = crypt_rn(job->password, setting, memory, sizeof *memory);

    if (hash != NULL)
        snprintf(job->hash, sizeof job->hash, "%s", hash);
    OPENSSL_cleanse(memory, sizeof *memory);
    free(memory);
    return hash != NULL;
}

static bool make_hash(struct password_job *job)
{
    char salt[CRYPT_GENSALT_OUTPUT_SIZE];

    return crypt_gensalt_rn(BCRYPT_MADE, PASSWORD_COST, NULL, 0, salt, sizeof salt) != NULL && run_bcrypt(job, salt);
}

static bool is_right(struct password_job *job)
{
    const char *expected = job->expected.hash;

    if (expected[0] == '\0' || !run_bcrypt(job, expected)) {
        (void)make_hash(job); /* so the time does not tell which names are users */
        return false;
    }
    return strlen(job->hash) == strlen(expected) && CRYPTO_memcmp(job->hash, expected, strlen(expected)) == 0;
}

static void work(void *password_job)
{
    struct password_job *job = password_job;

    if (job->makes_hash)
        job->outcome = make_hash(job) ? PASSWORD_DONE : PASSWORD_BUSY;
    else
        job->outcome = is_right(job) ? PASSWORD_DONE : PASSWORD_WRONG;
}

/* ---- the end of a job ---- */

static void free_job(struct password_job *job)
{
    OPENSSL_cleanse(job, sizeof *job);
    free(job);
}

/* Its owner is told later, since it may abandon other jobs then. */
static void end_job(struct password_job *job)
{
    job->place = JOB_HAS_ENDED;
    TAILQ_INSERT_TAIL(&job->all->ended, job, link);
}

static void end_wait(struct password_job *job, enum password_outcome outcome)
{
    TAILQ_REMOVE(&job->all->waiting, job, link);
    job->outcome = outcome;
    end_job(job);
}

static void end_waits_with_digest(struct passwords *all, const uint8_t digest[USERS_HASH_SIZE])
{
    struct password_job *next = NULL;

    for (struct password_job *job = TAILQ_FIRST(&all->waiting); job != NULL; job = next) {
        next = TAILQ_NEXT(job, link);
        if (job->expected.hash[0] != '\0' && CRYPTO_memcmp(job->digest, digest, USERS_HASH_SIZE) == 0)
            end_wait(job, PASSWORD_DONE);
    }
}

static void take_back(void *password_job)
{
    struct password_job *job = password_job;

    if (!job->makes_hash && job->outcome == PASSWORD_DONE) {
        keep(job->all, job->digest);
        end_waits_with_digest(job->all, job->digest);
    }
    if (job->ended != NULL)
        end_job(job);
    else
        free_job(job);
}

static const char *text_of(const struct password_job *job)
{
    if (job->outcome != PASSWORD_DONE)
        return "";
    return job->makes_hash ? job->hash : job->expected.login_token;
}

static void tell_owners(struct passwords *all)
{
    while (!TAILQ_EMPTY(&all->ended)) {
        struct password_job *job = TAILQ_FIRST(&all->ended);

        TAILQ_REMOVE(&all->ended, job, link);
        job->ended(job->owner, job->outcome, text_of(job));
        free_job(job);
    }
}

void password_abandon(struct password_job *job)
{
    if (job->place == JOB_RUNS) {
        job->ended = NULL;
        return;
    }
    TAILQ_REMOVE(job->place == JOB_WAITS ? &job->all->waiting : &job->all->ended, job, link);
    free_job(job);
}

/* ---- the queue ---- */

/* So a flood delays the job of another address by one job for each address of the flood. */
static uint64_t next_round_of(const struct passwords *all, const char *ip)
{
    uint64_t last = all->round;

    for (const struct password_job *job = TAILQ_FIRST(&all->waiting); job != NULL; job = TAILQ_NEXT(job, link))
        if (strcmp(job->ip, ip) == 0)
            last = MAX(last, job->round);
    return last + 1;
}

/* The first of the earliest round. */
static struct password_job *next_job(const struct passwords *all)
{
    struct password_job *next = TAILQ_FIRST(&all->waiting);

    for (struct password_job *job = next; job != NULL; job = TAILQ_NEXT(job, link))
        if (job->round < next->round)
            next = job;
    return next;
}

static void feed_pool(struct passwords *all)
{
    while (all->pool.pending < all->pool.threads_max && !TAILQ_EMPTY(&all->waiting)) {
        struct password_job *job = next_job(all);

        TAILQ_REMOVE(&all->waiting, job, link);
        all->round = job->round;
        job->place = JOB_RUNS;
        job->in_pool = (struct job){.owner = job, .work = work, .done = take_back};
        pool_add(&all->pool, &job->in_pool);
    }
}

static bool has_room_for(const struct passwords *all, const char *ip)
{
    unsigned count = 0, of_ip = 0;

    for (const struct password_job *job = TAILQ_FIRST(&all->waiting); job != NULL; job = TAILQ_NEXT(job, link)) {
        count++;
        of_ip += strcmp(job->ip, ip) == 0;
    }
    return count < PASSWORDS_WAITING_MAX && of_ip < PASSWORDS_WAITING_OF_IP_MAX;
}

static struct password_job *new_job(struct passwords *all, struct view password, const char *ip, password_ended *ended,
                                    void *owner)
{
    struct password_job *job = xmalloc(sizeof *job);

    CHECK(loop_is_this_thread(all->loop));
    *job = (struct password_job){.all = all,
                                 .ended = ended,
                                 .owner = owner,
                                 .until_ms = all->loop->now_ms + PASSWORD_WAIT_MS,
                                 .outcome = PASSWORD_BUSY};
    snprintf(job->ip, sizeof job->ip, "%s", ip);
    if (password_is_valid(password) && password.size > 0)
        memcpy(job->password, password.data, password.size);
    return job;
}

static struct password_job *enqueue(struct password_job *job)
{
    if (!has_room_for(job->all, job->ip)) {
        end_job(job);
        return job;
    }
    job->place = JOB_WAITS;
    job->round = next_round_of(job->all, job->ip);
    TAILQ_INSERT_TAIL(&job->all->waiting, job, link);
    feed_pool(job->all);
    return job;
}

struct password_job *password_check(struct passwords *all, const struct login *login, password_ended *ended,
                                    void *owner)
{
    struct password_job *job = new_job(all, login->password, login->ip, ended, owner);

    if (!find_expected(all, login, &job->expected, job->digest)) {
        job->expected = (struct user_password){.hash = ""};
        return enqueue(job);
    }
    if (!is_kept(all, job->digest))
        return enqueue(job);
    job->outcome = PASSWORD_DONE;
    end_job(job);
    return job;
}

struct password_job *password_hash(struct passwords *all, struct view password, const char *ip, password_ended *ended,
                                   void *owner)
{
    struct password_job *job = new_job(all, password, ip, ended, owner);

    CHECK(password_is_valid(password));
    job->makes_hash = true;
    return enqueue(job);
}

/* ---- as a part of the event loop ---- */

static void turn(void *passwords)
{
    struct passwords *all = passwords;

    pool_serve(&all->pool);
    feed_pool(all);
    tell_owners(all);
}

static uint64_t due_us(const void *passwords)
{
    const struct passwords *all = passwords;

    return TAILQ_EMPTY(&all->ended) ? LOOP_NEVER : LOOP_AT_ONCE;
}

static void tick(void *passwords)
{
    struct passwords *all = passwords;

    while (!TAILQ_EMPTY(&all->waiting) && TAILQ_FIRST(&all->waiting)->until_ms <= all->loop->now_ms)
        end_wait(TAILQ_FIRST(&all->waiting), PASSWORD_BUSY);
}

static void stop(void *passwords)
{
    struct passwords *all = passwords;

    pool_stop(&all->pool);
}

struct passwords *passwords_new(struct loop *loop, struct users *users)
{
    static const struct loop_part part = {.turn = turn, .due_us = due_us, .tick = tick, .stop = stop};
    const long threads = MAX(1, MIN(sysconf(_SC_NPROCESSORS_ONLN) / 2, PASSWORD_THREADS_MAX));
    struct passwords *all = xcalloc(1, sizeof *all);

    all->loop = loop;
    all->users = users;
    pool_init(&all->pool, "passwords", (unsigned)threads, loop->notifier);
    TAILQ_INIT(&all->waiting);
    TAILQ_INIT(&all->ended);
    loop_add_part(loop, &part, all);
    return all;
}

void passwords_free(struct passwords *all)
{
    CHECK(TAILQ_EMPTY(&all->waiting)); /* their owners have abandoned them */
    CHECK(TAILQ_EMPTY(&all->ended));
    free(all);
}
