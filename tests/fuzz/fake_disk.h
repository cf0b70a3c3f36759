/* fake_disk.h -- fake stores and links of one member, fast enough for thousands of runs a second:
 * the functions of log_store.h, kv_store.h, dump_file.h and link.h in memory, with failures on
 * demand. The linker puts them in the place of the real ones. */
#ifndef TESTS_FUZZ_FAKE_DISK_H
#define TESTS_FUZZ_FAKE_DISK_H

#include "base/err.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"
#include "wire/frame.h"

#define FAKE_DUMP_SIZE 1024 /* bytes of each snapshot */

struct log_store {
    struct raft_hard_state hard;
    struct raft_pos base;
    raft_index last;
    struct entry **entries; /* of base.index + 1 .. last */
    struct raft_pos *runs;
    raft_index *configs;
    uint64_t capacity;
};

struct kv_store {
    struct kv_position now, committed;
};

/* Results of the next calls; 0: success. */
struct fake_faults {
    enum err log, store, load, link;
    struct refusal refusal; /* of a link that returns ERR_REFUSED */
    struct welcome welcome;
    struct kv_position incoming; /* the content of the file that a leader has sent */
};
extern struct fake_faults fake_faults;

/* A log of one entry, the first configuration, and an empty store. */
void fake_disk_begin(struct log_store *log, struct kv_store *kv, const struct members *members);
void fake_disk_end(struct log_store *log);

#endif
