/* etcd_modes.h -- the keys of etcd_load, its requests, and the verification of their responses. */
#ifndef BENCH_ETCD_MODES_H
#define BENCH_ETCD_MODES_H

#include "etcd_holders.h"
#include "grpc_client.h"

#define KINDS    64u /* prefixes, as Kubernetes has one for each kind of object */
#define KEY_SIZE 44u
#define ALL_KEYS "/registry/"

#define PADDING_MAX 4000u

#define STEPS_MAX  3u   /* gRPC calls in a sequence */
#define BATCH_KEYS 100u /* in one transaction */

struct key_name {
    char text[KEY_SIZE + 1];
};

struct dataset {
    unsigned keys, value_size;
    unsigned padding; /* bytes that are appended to each key that is written */
    unsigned callers; /* each updates its own share of the keys */
    unsigned locks;
    int64_t lease;  /* for all Puts, or 0 */
    bool is_skewed; /* nine calls in ten go to a tenth of the keys */
};

struct caller {
    struct grpc_call call; /* first, so that its callbacks find the caller */
    unsigned number;
    uint64_t began_us;
    uint64_t due_us; /* at a fixed rate, the time of the next call */
    bool is_busy;
    unsigned step;
    bool is_right;   /* the response to this step */
    bool has_failed; /* in any step of this sequence */
    unsigned key;
    struct {
        char from[KEY_SIZE + 1]; /* the last key, and the NUL that makes it the next possible one */
        unsigned seen;           /* keys of earlier pages */
        int64_t revision;
        bool reads_latest; /* instead of that revision, which may be compacted meanwhile */
    } list;
    struct {
        struct view value;
        int64_t revision;
    } put;                   /* of an edit or a job, for the Range that follows */
    struct key_name own_key; /* of a job or a held lock */
    int64_t lease;           /* for locks and expiring keys */
    int64_t compact_revision;
    struct holder holder;
};

/* One gRPC call. */
struct step {
    const char *path;
    void (*make_request)(struct caller *c, struct bytes *out);
    bool (*check_response)(struct caller *c, struct view response);
    bool writes_one_key;
};

/* A caller takes all steps in order, and the sequence counts as one call. It also continues after a
 * step has failed, so that it leaves no lock or job behind. */
struct mode {
    const char *name;
    struct step steps[STEPS_MAX + 1]; /* up to the first one without a path */
};

enum {
    FILL,
    PUT,
    BATCH,
    BATCH_NEW,
    BATCH_CHURN,
    BATCH_EXPIRING,
    GET,
    FIRST,
    UPDATE,
    CREATE,
    CHURN,
    LIST,
    EDIT,
    JOB,
    LOCK,
    COMPACT,
    MODES
};

extern const struct mode modes[MODES];

void modes_init(struct dataset wanted);
bool modes_have_filled(void); /* whether FILL has made a request for every key */

/* Keys are numbered from 0. Key k has prefix number k % KINDS. */
struct view modes_name_of(unsigned key, struct key_name *name);
unsigned modes_key_of(struct view name);

#endif
