/* raft_mutants.h -- rules of the core that a test build can break, one at a time, to prove
 * that the simulator detects it.
 *
 * A build with RAFT_MUTANT includes this before each source file. Its program defines
 * `int raft_mutant` and sets it to one of the names below (0: none). */
#ifndef TESTS_RAFT_MUTANTS_H
#define TESTS_RAFT_MUTANTS_H

/* X(name, the broken rule). The enum and the texts are generated from this list. */
#define RAFT_MUTANTS(X)                                                                                                \
    X(SPEAK_BEFORE_SAVED, "messages are sent before term and vote are durable (D1)")                                   \
    X(VOTE_TWICE, "a second candidate gets a vote in the same term")                                                   \
    X(VOTE_WITHOUT_LOG, "a vote ignores the candidate's log")                                                          \
    X(FORGET_VOTE, "term and vote are not written atomically: a crash can keep one without the other")                 \
    X(REFUSE_AGAIN, "a candidate that repeats its request is refused the vote that it has")                            \
    X(COUNT_VOTE_TWICE, "a repeated grant counts as another vote")                                                     \
    X(KEEP_TERM, "a higher term in a response is ignored, the leader goes on")                                         \
    X(COMMIT_OLD_TERM, "entries of earlier terms are committed by counting")                                           \
    X(COMMIT_ALONE, "a leader commits what is durable on itself alone")                                                \
    X(ACK_LAST, "a follower acknowledges entries that are not durable (D2)")                                           \
    X(MATCH_LAST, "a leader counts its own entries before they are durable (D2)")                                      \
    X(TRUNCATE_MATCHING, "an old append truncates entries that match")                                                 \
    X(SKIP_PREVIOUS, "an append is taken without the consistency check")                                               \
    X(COMMIT_BEYOND, "a follower commits beyond the entries that it compared")                                         \
    X(NEXT_BACK, "a stale refusal moves next back below match")                                                        \
    X(LATE_REFUSAL_PROVES, "late refusals below match are taken for proof that a peer has lost entries")               \
    X(HINT_STUCK, "a refusal repeats the refused index instead of a hint")                                             \
    X(DURABLE_STAYS, "truncated entries still count as durable, and come back after a restart")                        \
    X(LATE_WRITE_VOUCHES, "a late write makes entries durable that replaced its own (D4)")                             \
    X(APPLY_BEYOND_DURABLE, "entries are applied before they are durable (D3)")                                        \
    X(APPLY_UNCOMMITTED, "entries are applied before they are committed")                                              \
    X(READ_WITHOUT_ROUND, "a leader serves reads without asking a quorum")                                             \
    X(READ_BEFORE_COMMIT, "a leader serves reads before it has committed an entry of its term")                        \
    X(READ_OLD_RESPONSE, "a follower takes the response to an earlier ReadIndex for the current one")                  \
    X(CONFIG_LATE, "a configuration is in force only when committed")                                                  \
    X(CONFIG_STAYS, "truncation does not undo an uncommitted configuration")                                           \
    X(TWO_CHANGES, "a second change is proposed while the first is uncommitted")                                       \
    X(CHANGE_TOO_EARLY, "a change is proposed before an entry of the term is committed")                               \
    X(INSTALL_KEEPS_LOG, "an installed snapshot keeps log entries that conflict with it")                              \
    X(INSTALL_DROPS_NEWER, "an installed snapshot deletes later entries that match")                                   \
    X(INSTALL_OLD_CONFIG, "after an installed snapshot the old configuration is in force")                             \
    X(INSTALL_KEEPS_DISK, "after an installed snapshot the log on disk is not reset")                                  \
    X(LEARNER_COUNTS, "a learner counts in quorums")

#define RAFT_MUTANT_NAME(name, text) RAFT_MUTANT_##name,
enum raft_mutant_name { RAFT_MUTANT_NONE, RAFT_MUTANTS(RAFT_MUTANT_NAME) RAFT_MUTANT_END };
#undef RAFT_MUTANT_NAME

#ifdef RAFT_MUTANT
extern int raft_mutant;
#define MUTANT(name) (raft_mutant == RAFT_MUTANT_##name)
#endif

#endif
