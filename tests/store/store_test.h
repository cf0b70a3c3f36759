/* store_test.h -- helpers for the tests of the stores: temporary directories, entries, commands. */
#ifndef STORE_TEST_H
#define STORE_TEST_H

#include <stdint.h>

#include "../suite.h"
#include "base/err.h"
#include "raft/raft.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/members.h"

/* Makes a new directory below $TMPDIR (or /tmp), for temp_remove to remove with its content. */
const char *temp_make(void);
void temp_remove(const char *path);
/* In the directory of temp_make; one of eight static buffers. */
const char *temp_path(const char *name);
bool path_exists(const char *path);

struct entry *noop_at(raft_index index, raft_term term);
struct entry *set_at(raft_index index, raft_term term, const char *key, const void *value, size_t size);
struct entry *command_at(raft_index index, raft_term term, const struct command *c);
/* N1 .. nN, voters, ids 1 .. N. */
struct entry *config_at(raft_index index, raft_term term, unsigned members);
void unref_all(struct entry **entries, unsigned count);
/* Calls kv_store_apply, and kv_store_commit if it succeeds. */
enum err apply_and_commit(struct kv_store *s, struct entry *const *entries, unsigned count,
                          struct command_result *results);
/* Has the open transaction fail for lack of space, with a large set as its next entry. */
void roll_back_for_space(struct kv_store *s, struct raft_pos next);

/* For a child that gets SIGKILL. Each assertion that holds writes its place to a file of check's,
 * and half a message there would end the test program; so this child writes none. */
pid_t fork_to_kill(void);
extern bool will_be_killed;
#define _mark_point(file, line) (will_be_killed ? (void)0 : _mark_point(file, line))

/* Repeatable random numbers: one sequence for each seed. */
void random_seed(uint32_t seed);
uint32_t random_below(uint32_t n);

/* Runs a suite with one test case; returns the exit status for main. */
typedef void (*add_tests)(TCase *);
int run_tests(const char *name, void (*setup)(void), void (*teardown)(void), add_tests add);

#endif
