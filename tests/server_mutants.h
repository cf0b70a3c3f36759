/* server_mutants.h -- rules of the server that a test build can break, one at a time, to prove
 * that the simulator detects it.
 *
 * A build with SERVER_MUTANT includes this before each source file. Its program defines
 * `int server_mutant` and sets it to one of the names below (0: none). */
#ifndef TESTS_SERVER_MUTANTS_H
#define TESTS_SERVER_MUTANTS_H

/* X(name, what is broken): the list exists once; the enum and the texts are made of it. */
#define SERVER_MUTANTS(X)                                                                                              \
    X(RESPOND_IN_ANY_TERM, "a write is answered although another leader's entry took its place")                       \
    X(READ_UNCOMMITTED, "a read is served before the map shows what it waits for")                                     \
    X(SCAN_TOO_SOON, "a scan begins as soon as a single key could be read, before the store has committed")            \
    X(LOCAL_READ_AT_ONCE, "a serializable read does not wait for the writes that its member has answered")             \
    X(DIRECTORY_STAYS, "truncation does not take back the addresses of its configuration")                             \
    X(IGNORE_NO_SPACE, "a log write that found no room counts as done")                                                \
    X(IO_ERROR_COUNTS, "a log write that failed counts as done")                                                       \
    X(WROTE_TOO_SOON, "a log write counts as done when it begins: votes and acks leave before the flush")              \
    X(TAIL_STAYS, "entries stay in memory when they are on disk")                                                      \
    X(COMPACT_UNSYNCED, "the log's prefix goes before the map is synced")                                              \
    X(HALF_MAP, "a map is loaded before all of it came")                                                               \
    X(APPLY_ON, "after an error of the map, what it took back is not applied again")                                   \
    X(HOUSEKEEPING_UNASKED, "a housekeeping's entry is proposed although its reason is gone")                          \
    X(DUMP_STAYS, "the file of the map stays when nobody is sent it any more")                                         \
    X(NEVER_ABANDONS, "what a restore has gathered stays when its leader is gone")                                     \
    X(WRITE_AFTER_BUMP, "a leader appends commands after a revision bump that it has not made yet")                    \
    X(NEVER_COMPARES, "a leader compares nobody's hash with its own")                                                  \
    X(LEADER_IS_RIGHT, "who differs from the leader is wrong, whatever the others say")                                \
    X(DOUBT_STAYS, "a member goes on doubting its map when a leader has sent another one")                             \
    X(DOUBT_READS, "a member goes on serving reads from a map that it knows to be wrong")                              \
    X(STALL_UNNOTICED, "a member whose store hangs does not notice")                                                   \
    X(FORMAT_TOO_SOON, "the format upgrade is proposed without the wait")                                              \
    X(FORMAT_WAIT_KEPT, "the wait for the format upgrade does not begin again when a member is upgraded")              \
    X(FORMAT_WITH_OLDER, "the format upgrade is proposed although a member tells an older format")                     \
    X(FORMAT_UNHEARD, "the format upgrade is proposed although a member does not answer")                              \
    X(RENEWAL_IGNORED, "a renewal succeeds and leaves the countdown as it is")                                         \
    X(RENEWAL_KEEPS_NOTHING, "a key expires while its renewal waits")                                                  \
    X(RECALL_ANY_COUNTDOWN, "a renewal trusts a countdown that may have outlived its key")                             \
    X(RENEW_WITHOUT_COUNTDOWN, "a renewal succeeds while the key's deletion is under way")                             \
    X(COUNTDOWNS_STAY, "countdowns are kept across terms")                                                             \
    X(EXPIRE_ANY_REVISION, "an expiry deletes a key that was written since")                                           \
    X(NO_SEARCH, "a new leader does not search the store for keys with a time to live")                                \
    X(RESTORE_NO_SEARCH, "restored keys get no countdowns")                                                            \
    X(SEARCH_TOO_SOON, "a new leader searches the store before it has applied the renewals of earlier terms")          \
    X(SHORT_TIME_GOES_ON, "a short time goes on under a new leader, although its renewals have no entry")              \
    X(LONG_TTL_RESTARTS, "a new leader restarts a long TTL")                                                           \
    X(RESTORED_TIME_GOES_ON, "the time of a restored key counts from before the restore")                              \
    X(SET_WITHOUT_START, "a set does not note the counter of elapsed time")                                            \
    X(RENEWAL_UNLOGGED, "the renewal of a long time succeeds without an entry")                                        \
    X(RENEWAL_IN_LATER_TERM, "the entry of a renewal is proposed in another term than that of its countdown")          \
    X(RENEWAL_WITHOUT_START, "the entry of a renewal leaves the record's start as it is")                              \
    X(ELAPSED_ACROSS_TERMS, "a leader goes on with the counter of its earlier term")                                   \
    X(ELAPSED_COUNTS_PAUSE, "the counter makes up for the time in which it stood")                                     \
    X(ELAPSED_DRIFTS, "the counter loses a millisecond with each entry")                                               \
    X(ELAPSED_NEVER_DUE, "an idle leader does not log the counter")                                                    \
    X(ELAPSED_WITHOUT_NEED, "the counter is logged although no key has a long time")                                   \
    X(TXN_PARTLY, "some steps of a transaction run although its comparison fails")                                     \
    X(RANGE_PARTLY, "a delete by prefix ends after one key")                                                           \
    X(WATCH_SKIPS, "a watch that lags is moved to the newest change")                                                  \
    X(WATCH_REPEATS, "a watch gets changes from before its revision")                                                  \
    X(WATCH_OVER_GAP, "an idle watch goes on after a gap in the lists of changes")                                     \
    X(WATCH_OVER_RESTORE, "the lists of changes reach back beyond a restore")                                          \
    X(WATCH_BELOW_COMPACT_REVISION, "a watch may begin below the compact revision")                                    \
    X(WATCH_SPLITS_REVISION, "the end of an excerpt counts as the end of a revision")                                  \
    X(WATCH_WITHOUT_PREVIOUS, "a watch that wants the previous record gets a change without it")                       \
    X(CATCH_UP_BELOW_COMPACT_REVISION, "an excerpt is read although the compact revision has passed its beginning")    \
    X(CATCH_UP_FIRST_ONLY, "an excerpt has only the first change for each watch")                                      \
    X(CATCH_UP_FOR_ALL, "a watch goes on with an excerpt that begins after its place")                                 \
    X(WATCH_SLEEPS, "the event loop is not told of new changes")                                                       \
    X(PAST_ANY_VERSION, "a read of the past takes old records that are later than its revision")                       \
    X(PAST_SKIPS_A_REVISION, "a read of the past overlooks the changes of the next revision")                          \
    X(OVERLAY_KEEPS_DELETED, "a range shows a key whose deletion is not published")                                    \
    X(OVERLAY_AT_ANY_REVISION, "an overlay serves a revision from before its changes")                                 \
    X(REPLAY_LIVE_VALUE, "a change of the history is shown with the key's present value")                              \
    X(COMPACT_REVISION_DROPS_ITS_CHANGES, "the changes of the compact revision's own revision are not kept")           \
    X(COMPACT_AT_ANY_COMPACT_REVISION, "a Compact fails below a compact revision that the leader has raised")          \
    X(ROOM_IGNORED, "an entry keeps its history beyond the room that it names")                                        \
    X(UNDO_OVER_CHANGES, "an undo overwrites a key that has changed since")                                            \
    X(UNDO_REVIVES_LOCKS, "an undo sets or deletes keys with a time to live")                                          \
    X(UNDO_DELETES_RECREATED, "an undo deletes a key that existed then, if it was created again since")                \
    X(UNDO_BELOW_COMPACT_REVISION, "an undo uses rows below the compact revision, which only some members have")       \
    X(UNDO_ONLY_AS_PLANNED, "an undo overlooks the keys that have changed after its plan")                             \
    X(UNDO_UNBOUNDED, "an undo takes more space than its entry allows")                                                \
    X(USERS_WITHOUT_SNAPSHOT, "a member keeps its old users when it loads a snapshot")                                 \
    X(LAST_ADMINISTRATOR_GOES, "the last administrator can be removed while authentication is enabled")                \
    X(DECIDE_STALE, "the decider answers from a store that does not show all earlier entries")

#define SERVER_MUTANT_NAME(name, text) SERVER_MUTANT_##name,
enum server_mutant_name { SERVER_MUTANT_NONE, SERVER_MUTANTS(SERVER_MUTANT_NAME) SERVER_MUTANT_END };
#undef SERVER_MUTANT_NAME

#ifdef SERVER_MUTANT
extern int server_mutant;
#define BROKEN(name) (server_mutant == SERVER_MUTANT_##name)
#endif

#endif
