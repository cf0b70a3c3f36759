/* ctl.h -- what the files of raftctl(1) share. One thread runs one verb; errors end the process. */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include <err.h>
#include <jansson.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/address.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/text.h"

#define ANSWER_MS 7000                               /* more than a member waits */
#define PROBE_MS  MIN(timeout_ms / 4 + 1, ANSWER_MS) /* for what it answers at once */

enum outcome { DONE, UNMET, REFUSED, NOT_APPLIED, UNKNOWN, USAGE = 64, LOCAL_ERROR = 74, NO_COMMAND = 127 };
enum no_status { NOT_SENT, UNFIT, NO_ANSWER }; /* an UNFIT server is not trusted, or no raftd */
enum { SERVERS, TOKEN_FILE, CA, TIMEOUT, JSON, TTL, IF_ETAG, IF_ABSENT, STALE, YES, FORCE, HELP, OPTIONS };

struct request {
    const char *method; /* NULL: GET */
    char header[64];
    struct view body;
    bool once;                       /* it must not be repeated if it may have been applied */
    uint64_t deadline_ms;            /* 0: -timeout from now */
    uint64_t limit_ms;               /* of one attempt, or of the silence in a stream; 0: none */
    void (*take)(struct view piece); /* makes a 200 a stream, which may end at any byte */
};

extern struct answer { /* to the last request */
    long status;       /* or an enum no_status */
    uint64_t etag;
    char scheme[6], leader[ADDRESS_MAX]; /* of a 307 */
    struct why why;                      /* the first line of the body, or why there is none */
} answer;

extern const char *given[OPTIONS];
extern char **words, **command; /* the verb and its operands; what follows "--" */
extern char servers[32][ADDRESS_MAX], token[66];
extern unsigned server_count, turn;
extern bool only_tls;
extern int exit_status;
extern uint64_t timeout_ms, ttl_ms;
extern struct bytes body, buffer; /* of the last answer; for the verb that runs */

bool takes_option(int option); /* the verb that runs; one behind JSON */
long ask_at(const struct request *r, bool tls, const char *address, const char *path);
/* Asks one of -servers after the other, and follows each to the leader. */
__attribute__((format(printf, 2, 3))) enum outcome ask(const struct request *r, const char *path_format, ...);
void require(enum outcome outcome); /* exits with answer.why unless it is DONE */
json_t *parse(const struct bytes *b);
const char *text_of(const json_t *object, const char *name); /* "-" if it is missing or empty */
long number_of(const json_t *object, const char *name);      /* true is 1 */
void print(const struct bytes *b);
const char *in_url(const char *operand);                          /* valid until the next call */
pid_t start_command(const char *key, uint64_t etag, short flags); /* 0 after a message */

void run_get(void);
void run_ls(void);
void run_write(void);
void run_watch(void);
void run_backup(void);
void run_lock(void);
void run_status(void);
void list_members(void);
void change_members(void);

#endif
