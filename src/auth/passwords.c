/* Jobs wait in the event loop, and the pool gets one only when it has a free thread. The cache is
 * asked again at that moment, so all clients that log in together as one user cost one bcrypt.
 *
 *     throttled --> queued --> running --> ended
 */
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
#include "base/clock.h"
#include "base/log_limit.h"
#include "base/search_tree.h"
#include "base/text.h"
#include "front/pool.h"

#define BCRYPT      "$2" /* begins the hashes of all its variants */
#define BCRYPT_MADE "$2b$"

enum job_place { JOB_THROTTLED, JOB_QUEUED, JOB_RUNNING, JOB_ENDED };

TAILQ_HEAD(password_jobs, password_job);

/* A client address. It exists while it has jobs. */
struct source {
    char ip[ADDRESS_IP_MAX]; /* first, so that a string can stand for a source in a search */
    unsigned job_count;
    struct password_jobs queue;
    TAILQ_ENTRY(source) turn; /* while its queue has jobs */
};

struct password_job {
    struct passwords *all;
    struct source *source;
    password_ended *ended; /* NULL: it was abandoned while it ran */
    void *owner;
    enum job_place place;
    TAILQ_ENTRY(password_job) link; /* unless it runs */
    uint64_t until_ms;              /* the end of its present wait */
    struct job in_pool;

    /* While it runs, its thread owns these. */
    bool makes_hash;
    char name[AUTH_NAME_MAX + 1];
    char password[PASSWORD_MAX_BYTES + 1];
    struct user_password expected; /* of a check; all zero: no password is correct */
    struct login_key key;          /* of a check */
    char hash[CRYPT_OUTPUT_SIZE];  /* that bcrypt has made */
    enum password_outcome outcome;
};

struct passwords {
    struct loop *loop;
    struct users *users;
    struct login_cache *cache;
    struct pool pool;
    unsigned job_count;
    void *sources; /* of tsearch */
    /* So a flood delays the job of another address by one job for each address of the flood. */
    TAILQ_HEAD(turns, source) turns;
    struct password_jobs throttled, ended;
};

bool password_is_valid(struct view password)
{
    if (password.size > PASSWORD_MAX_BYTES)
        return false;
    return password.size == 0 || memchr(password.data, '\0', password.size) == NULL;
}

/* ---- the cache ---- */

static struct view significant_part(struct view password)
{
    return view_of(password.data, MIN(password.size, PASSWORD_MAX_BYTES));
}

static struct user_password expected_of(struct passwords *all, struct view name)
{
    struct user_password expected;

    if (!users_password_of(all->users, name, &expected) || strncmp(expected.hash, BCRYPT, strlen(BCRYPT)) != 0)
        return (struct user_password){.hash = ""};
    return expected;
}

static enum login_verdict ask_cache(struct passwords *all, struct login login, struct user_password *expected,
                                    struct login_key *key)
{
    login.password = significant_part(login.password);
    *expected = expected_of(all, login.name);
    *key = login_key_of(all->cache, &login, expected->hash);
    return login_cache_lookup(all->cache, key, all->loop->now_ms);
}

bool passwords_recall(struct passwords *all, const struct login *login, struct user_password *out)
{
    struct login_key key;

    return ask_cache(all, *login, out, &key) == LOGIN_CORRECT;
}

static enum login_verdict ask_cache_for(struct password_job *job)
{
    const struct login login = {view_of_text(job->name), view_of_text(job->password), job->source->ip};

    return ask_cache(job->all, login, &job->expected, &job->key);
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

/* ---- jobs and their sources ---- */

static int compare_sources(const void *a, const void *b)
{
    return strcmp(a, b);
}

static struct source *source_of(struct passwords *all, const char *ip)
{
    struct source *const *found = tfind(ip, &all->sources, compare_sources);
    struct source *source = NULL;

    if (found != NULL)
        return *found;
    source = xcalloc(1, sizeof *source);
    CHECK(text_copy(source->ip, sizeof source->ip, view_of_text(ip)) == 0);
    TAILQ_INIT(&source->queue);
    CHECK_ALLOC(tsearch(source, &all->sources, compare_sources) != NULL);
    return source;
}

static struct password_job *new_job(struct passwords *all, const char *ip, password_ended *ended, void *owner)
{
    struct password_job *job = xmalloc(sizeof *job);

    CHECK(loop_is_this_thread(all->loop));
    *job = (struct password_job){.all = all, .source = source_of(all, ip), .ended = ended, .owner = owner};
    job->source->job_count++;
    all->job_count++;
    return job;
}

static void free_job(struct password_job *job)
{
    job->all->job_count--;
    if (--job->source->job_count == 0) {
        CHECK(tdelete(job->source, &job->all->sources, compare_sources) != NULL);
        free(job->source);
    }
    OPENSSL_cleanse(job, sizeof *job);
    free(job);
}

/* For a new job, which the counts include. */
static bool may_wait(const struct password_job *job)
{
    const unsigned of_source = job->source->job_count;

    return of_source == 1 || (of_source <= PASSWORDS_WAITING_OF_IP_MAX && job->all->job_count <= PASSWORDS_WAITING_MAX);
}

/* ---- from one place to the next ---- */

static void leave_place(struct password_job *job)
{
    switch (job->place) {
    case JOB_THROTTLED:
        TAILQ_REMOVE(&job->all->throttled, job, link);
        break;
    case JOB_QUEUED:
        TAILQ_REMOVE(&job->source->queue, job, link);
        if (TAILQ_EMPTY(&job->source->queue))
            TAILQ_REMOVE(&job->all->turns, job->source, turn);
        break;
    case JOB_RUNNING:
        break;
    case JOB_ENDED:
        TAILQ_REMOVE(&job->all->ended, job, link);
        break;
    }
}

/* Its owner is told later, since it may abandon other jobs then. */
static void end_job(struct password_job *job, enum password_outcome outcome)
{
    job->outcome = outcome;
    job->place = JOB_ENDED;
    TAILQ_INSERT_TAIL(&job->all->ended, job, link);
}

/* A name that is no user is not logged: it may be a password in the wrong field. */
static void throttle(struct password_job *job)
{
    log_limited(LOG_LEVEL_WARN, "throttled logins", "login throttled after repeated failures: user=%s address=%s",
                users_format_name(job->expected.hash[0] != '\0' ? job->name : "-").text, job->source->ip);
    job->place = JOB_THROTTLED;
    job->until_ms = job->all->loop->now_ms + PASSWORD_THROTTLED_MS;
    TAILQ_INSERT_TAIL(&job->all->throttled, job, link);
}

static void enqueue(struct password_job *job)
{
    if (TAILQ_EMPTY(&job->source->queue))
        TAILQ_INSERT_TAIL(&job->all->turns, job->source, turn);
    job->place = JOB_QUEUED;
    job->until_ms = job->all->loop->now_ms + PASSWORD_WAIT_MS;
    TAILQ_INSERT_TAIL(&job->source->queue, job, link);
}

static bool is_final(enum login_verdict verdict)
{
    return verdict == LOGIN_CORRECT || verdict == LOGIN_WRONG;
}

static void follow_verdict(struct password_job *job, enum login_verdict verdict)
{
    switch (verdict) {
    case LOGIN_CORRECT:
        end_job(job, PASSWORD_DONE);
        break;
    case LOGIN_WRONG:
        end_job(job, PASSWORD_WRONG);
        break;
    case LOGIN_UNVERIFIED:
        enqueue(job);
        break;
    case LOGIN_THROTTLED:
        throttle(job);
        break;
    }
}

/* The password was set again while bcrypt ran, so the token of this check would be refused. */
static bool is_outdated(const struct password_job *job)
{
    return strcmp(job->expected.login_token, expected_of(job->all, view_of_text(job->name)).login_token) != 0;
}

static void take_back(void *password_job)
{
    struct password_job *job = password_job;

    if (!job->makes_hash && job->outcome == PASSWORD_DONE)
        login_cache_confirm(job->all->cache, &job->key);
    if (job->outcome == PASSWORD_WRONG)
        login_cache_reject(job->all->cache, &job->key);
    if (job->ended == NULL)
        free_job(job);
    else if (!job->makes_hash && is_outdated(job))
        enqueue(job);
    else
        end_job(job, job->outcome);
}

/* A queued job has passed the throttle, and does not return there. */
static void begin_next_job(struct passwords *all)
{
    struct source *source = TAILQ_FIRST(&all->turns);
    struct password_job *job = TAILQ_FIRST(&source->queue);
    const enum login_verdict verdict = job->makes_hash ? LOGIN_UNVERIFIED : ask_cache_for(job);

    if (is_final(verdict)) {
        leave_place(job);
        follow_verdict(job, verdict);
        return;
    }
    TAILQ_REMOVE(&all->turns, source, turn);
    TAILQ_INSERT_TAIL(&all->turns, source, turn);
    leave_place(job);
    job->place = JOB_RUNNING;
    job->in_pool = (struct job){.owner = job, .work = work, .done = take_back};
    pool_add(&all->pool, &job->in_pool);
}

static bool can_begin_job(const struct passwords *all)
{
    return all->pool.pending < all->pool.threads_max && !TAILQ_EMPTY(&all->turns);
}

/* ---- for the owner ---- */

/* False: no user can have such a name or password. */
static bool copy_login(struct password_job *job, const struct login *login)
{
    return text_copy(job->name, sizeof job->name, login->name) == 0 &&
           text_copy(job->password, sizeof job->password, significant_part(login->password)) == 0;
}

struct password_job *password_check(struct passwords *all, const struct login *login, password_ended *ended,
                                    void *owner)
{
    struct password_job *job = new_job(all, login->ip, ended, owner);
    enum login_verdict verdict;

    if (!copy_login(job, login)) {
        end_job(job, PASSWORD_WRONG);
        return job;
    }
    verdict = ask_cache_for(job);
    if (is_final(verdict) || may_wait(job))
        follow_verdict(job, verdict);
    else
        end_job(job, PASSWORD_BUSY);
    return job;
}

struct password_job *password_hash(struct passwords *all, struct view password, const char *ip, password_ended *ended,
                                   void *owner)
{
    struct password_job *job = new_job(all, ip, ended, owner);

    CHECK(text_copy(job->password, sizeof job->password, password) == 0);
    job->makes_hash = true;
    if (may_wait(job))
        enqueue(job);
    else
        end_job(job, PASSWORD_BUSY);
    return job;
}

void password_abandon(struct password_job *job)
{
    if (job->place == JOB_RUNNING) {
        job->ended = NULL;
        return;
    }
    leave_place(job);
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

/* ---- as a part of the event loop ---- */

static void run_iteration(void *passwords)
{
    struct passwords *all = passwords;

    pool_serve(&all->pool);
    while (can_begin_job(all))
        begin_next_job(all);
    tell_owners(all);
}

static uint64_t due_us(const void *passwords)
{
    const struct passwords *all = passwords;

    return TAILQ_EMPTY(&all->ended) && !can_begin_job(all) ? LOOP_NEVER : LOOP_AT_ONCE;
}

static void release_throttled(struct passwords *all)
{
    struct password_job *next = NULL;

    for (struct password_job *job = TAILQ_FIRST(&all->throttled); job != NULL; job = next) {
        next = TAILQ_NEXT(job, link);
        if (login_cache_is_throttled(all->cache, &job->key, all->loop->now_ms))
            continue;
        leave_place(job);
        follow_verdict(job, ask_cache_for(job));
    }
}

static void end_overdue(struct password_jobs *jobs, uint64_t now_ms)
{
    while (!TAILQ_EMPTY(jobs) && TAILQ_FIRST(jobs)->until_ms <= now_ms) {
        struct password_job *job = TAILQ_FIRST(jobs);

        leave_place(job);
        end_job(job, PASSWORD_BUSY);
    }
}

static void tick(void *passwords)
{
    struct passwords *all = passwords;
    struct source *next = NULL;

    release_throttled(all);
    end_overdue(&all->throttled, all->loop->now_ms);
    for (struct source *source = TAILQ_FIRST(&all->turns); source != NULL; source = next) {
        next = TAILQ_NEXT(source, turn);
        end_overdue(&source->queue, all->loop->now_ms);
    }
}

static void stop(void *passwords)
{
    struct passwords *all = passwords;

    pool_stop(&all->pool);
}

struct passwords *passwords_new(struct loop *loop, struct users *users)
{
    static const struct loop_part part = {.run = run_iteration, .due_us = due_us, .tick = tick, .stop = stop};
    const long threads = MAX(1, MIN(sysconf(_SC_NPROCESSORS_ONLN) / 2, PASSWORD_THREADS_MAX));
    struct passwords *all = xcalloc(1, sizeof *all);

    all->loop = loop;
    all->users = users;
    pool_init(&all->pool, "passwords", (unsigned)threads, loop->notifier);
    all->cache = login_cache_new(clock_random());
    TAILQ_INIT(&all->turns);
    TAILQ_INIT(&all->throttled);
    TAILQ_INIT(&all->ended);
    loop_add_part(loop, &part, all);
    return all;
}

void passwords_free(struct passwords *all)
{
    CHECK(all->job_count == 0); /* their owners have abandoned them */
    login_cache_free(all->cache);
    free(all);
}

bool password_hash_now(struct view password, struct bytes *out)
{
    char text[PASSWORD_MAX_BYTES + 1] = "", salt[CRYPT_GENSALT_OUTPUT_SIZE];
    struct crypt_data *work = NULL;
    const char *hash = NULL;
    bool is_hashed = false;

    if (password.size > 0 && password.size < sizeof text)
        memcpy(text, password.data, password.size);
    if (strlen(text) != password.size)
        return false;
    if (crypt_gensalt_rn(BCRYPT_MADE, PASSWORD_COST, NULL, 0, salt, sizeof salt) == NULL)
        return false;
    work = xcalloc(1, sizeof *work);
    hash = crypt_rn(text, salt, work, sizeof *work);
    is_hashed = hash != NULL;
    if (is_hashed)
        bytes_append_text(out, hash);
    free(work);
    return is_hashed;
}
