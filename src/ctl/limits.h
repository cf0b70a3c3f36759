/* limits.h -- limits and tuning of raftctl, for all subdirectories. Many are derived from the
 * server's limits. */
#ifndef CTL_LIMITS_H
#define CTL_LIMITS_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "api/limits.h"
#include "api_common/limits.h"
#include "auth/limits.h"
#include "base/limits.h"
#include "etcd_files/limits.h"
#include "front/limits.h"
#include "net/limits.h"
#include "raft/limits.h"
#include "server/limits.h"
#include "server/service/limits.h"
#include "store/disk/limits.h"
#include "wire/limits.h"

/* ---- servers ---- */

/* Maximum number of server addresses that raftctl accepts. */
constexpr unsigned CLIENT_SERVERS_MAX = 32;
/* A "probe" is a request that a member serves without waiting, such as a status query. The timeout
 * of a probe is at most -timeout divided by this number, so that raftctl can try this many
 * unresponsive members within -timeout. */
constexpr unsigned CLIENT_PROBES_PER_TIMEOUT = 4;
/* Pause after raftctl has tried all servers without success, before it tries them again. */
constexpr uint64_t CLIENT_ROUND_PAUSE_US = 100000;
/* Interval between requests while raftctl waits for a member to become ready, or to advance its
 * compact revision. */
constexpr uint64_t CLIENT_POLL_PAUSE_US = 100000;
/* Pause of members can-stop between two checks, each of which sends several requests per voter. */
constexpr uint64_t CAN_STOP_PAUSE_US = 250000;
/* After a token is rejected, raftctl rereads the token file. If the file is being replaced just
 * then, raftctl waits at most this long for the new token. */
constexpr uint64_t CLIENT_TOKEN_FILE_WAIT_MS = 10000;
/* Maximum time that raftctl waits before it retries a rate-limited request, even if Retry-After
 * asks for more. A raised rate limit thus takes effect soon. */
constexpr uint64_t CLIENT_RETRY_AFTER_MAX_S = 60;
/* Time that raftctl waits for one name server before it asks the next. If none responds in time,
 * the look-up is repeated with the system's timeouts. */
constexpr uint64_t CLIENT_NAME_SERVER_TIMEOUT_S = 1;
/* Time that a request waits for a look-up, unless a probe may take longer or -timeout ends sooner.
 * It lets the last of resolv.conf's three name servers respond. Then the next server is tried. */
constexpr uint64_t CLIENT_NAME_WAIT_MS = 2000 * CLIENT_NAME_SERVER_TIMEOUT_S + 500;
/* Time that a request waits for a look-up even if -timeout has ended. */
constexpr uint64_t CLIENT_NAME_WAIT_MIN_MS = 250;
/* After a look-up was late, this many others share the time of one, so that a long list of names
 * leaves time for a server that is given by address. */
constexpr unsigned CLIENT_NAMES_PER_WAIT = 16;
/* Maximum size of a name with its addresses as text. Further addresses are not tried. */
constexpr size_t CLIENT_NAME_ENTRY_MAX_BYTES = 2048;
/* The result of a look-up is reused for this multiple of the time that it took, up to the maximum.
 * Slow look-ups are thus rare, and with healthy name servers a new address applies at once. */
constexpr unsigned CLIENT_NAME_REUSE_FACTOR = 20;
constexpr uint64_t CLIENT_NAME_REUSE_MAX_MS = 60000;
/* Idle time of a connection before each TCP keepalive probe. */
constexpr uint64_t CLIENT_KEEPALIVE_S = SOCKET_CLIENT_KEEPALIVE_S;

static_assert(RAFT_MEMBERS_MAX <= CLIENT_SERVERS_MAX, "all members of a cluster can be named");

/* ---- response timeouts ---- */

/* Maximum time that a running member takes to respond to an ordinary request. The member itself
 * gives up waiting for a majority after SERVICE_DEADLINE_MS. */
constexpr uint64_t CLIENT_RESPONSE_MS = SERVICE_DEADLINE_MS + 2000;
/* Maximum time without any data while raftctl receives a list of keys. A member that finds no key
 * to send may stay silent until its own time limit for the read, SERVICE_READ_MS. */
constexpr uint64_t LISTING_SILENCE_MS = SERVICE_READ_MS + 5000;
/* Maximum time to wait for the response to the deletion of a prefix. The leader counts or deletes
 * the keys before it responds, which is slow for millions of keys. */
constexpr uint64_t DELETION_RESPONSE_MS = 600000;
/* Maximum time to wait for the response to an undo, which the leader applies before it responds. */
constexpr uint64_t UNDO_RESPONSE_MS = 600000;
/* Maximum time to wait for the response to a large transaction, which the leader applies before it
 * responds. */
constexpr uint64_t LARGE_TXN_RESPONSE_MS = 600000;
/* Maximum time to wait for the dry run with which raftctl tests the undo command that it suggests
 * after a change. */
constexpr uint64_t UNDO_OFFER_MS = SERVICE_DEADLINE_MS + SERVICE_READ_MS;
/* Minimum time that raftctl waits for data while it downloads a backup. A member sends nothing
 * until it has written the whole backup to its own disk. */
constexpr uint64_t BACKUP_SILENCE_MIN_MS = 10 * 60 * 1000;
/* Number of bytes of a backup after which raftctl tells the kernel to write them to the disk. */
constexpr size_t BACKUP_WRITE_OUT_BYTES = 8 << 20;
/* Number of bytes at the end of a backup that contain its trailer, in either format. */
constexpr size_t BACKUP_TRAILER_MAX_BYTES = 512;
/* Time that raftctl du waits for a member, which may have to read all keys from its disk. */
constexpr uint64_t SIZES_RESPONSE_MS = SERVICE_DEADLINE_MS + SERVICE_READ_MS;
/* Minimum time that raftctl waits for the response to a restore. The leader responds only when it
 * has replicated the whole backup. */
constexpr uint64_t RESTORE_RESPONSE_MIN_MS = 600000;
/* The wait for a restore is extended by 1 ms for every RESTORE_SLOWEST_BYTES_A_MS bytes of the
 * backup, that is, by 2 s per MB. */
constexpr uint64_t RESTORE_SLOWEST_BYTES_A_MS = 500;

static_assert(SERVICE_SURVEY_MS < CLIENT_RESPONSE_MS,
              "a member that waits for an activity survey does not count as hung");
static_assert(SERVICE_DEADLINE_MS + NODE_APPLIER_WAIT_MAX_MS < DELETION_RESPONSE_MS,
              "raftctl waits for a deletion as long as the leader does");
static_assert(SERVICE_DEADLINE_MS + NODE_APPLIER_WAIT_MAX_MS < UNDO_RESPONSE_MS,
              "raftctl waits for an undo as long as the leader does");

/* ---- input ---- */

/* Maximum number of bytes that raftctl reads for a value. Longer input is truncated. A truncated
 * value still exceeds every possible -max-value-size, so members reject it. */
constexpr size_t INPUT_MAX_BYTES = OPTIONS_VALUE_SIZE_MAX + (1u << 20);
/* The longest TTL that a server accepts. */
constexpr uint64_t INPUT_TIME_MAX_S = RECORD_TTL_MAX_MS / 1000;
/* Size of a password, with its NUL. bcrypt uses only 72 bytes, but etcd 3.4 accepted more. */
constexpr size_t PASSWORD_SIZE = 1024;
/* Maximum size of the file of -token-file, in which other text may follow the token. */
constexpr size_t TOKEN_FILE_MAX_BYTES = 1 << 20;
/* Maximum number of characters in a user's name. */
constexpr unsigned USER_NAME_MAX = USER_NAME_SIZE - 1;
/* Minimum number of letters in a mistyped word for which raftctl suggests a correction. Shorter
 * words are a prefix of too many names, or one typo away from too many. */
constexpr unsigned SUGGEST_LETTERS_MIN = 3;
/* Maximum size, in MiB, of an input or a listing that raftctl keeps in memory: for cp and mv, or if
 * no temporary file can be written. The limit matters because raftctl may run in a member's
 * container, and share its memory limit. */
constexpr unsigned SPOOL_MEMORY_MAX_MIB = 256;
/* Maximum bytes in the body of a request that changes the membership. */
constexpr size_t MEMBERS_BODY_MAX_BYTES = 1000;

static_assert(MEMBER_NAME_MAX + 2 * ADDRESS_MAX < MEMBERS_BODY_MAX_BYTES,
              "a request has space for a name and its addresses");
static_assert(MEMBERS_BODY_MAX_BYTES <= JSON_BODY_MAX_BYTES, "a member takes each such request");

/* raftctl import sends its input as a series of requests, called "parts". Whole lines are added to
 * a part until it exceeds this many bytes, which is as much as a leader replicates at a time. */
constexpr size_t IMPORT_PART_BYTES = BULK_BATCHES * BULK_BATCH_BYTES;
/* Maximum time to wait for the response to one part of an import. */
constexpr uint64_t IMPORT_PART_RESPONSE_MS = 120000;

static_assert(HTTP_BODY_MS + IMPORT_PART_BYTES / HTTP_BYTES_A_MS + SERVICE_DEADLINE_MS < IMPORT_PART_RESPONSE_MS,
              "raftctl waits longer than a member allows for the body of a part and its last batch");

/* Maximum size of a file for import -format, which is parsed in memory. It leaves space for the
 * largest transaction in base64 or UTF-16. */
constexpr unsigned IMPORT_TEXT_MAX_MIB = 2 * TXN_BYTES_MAX_MIB;
constexpr size_t IMPORT_TEXT_MAX_BYTES = (size_t)IMPORT_TEXT_MAX_MIB << 20;
/* Maximum total size of a parsed file's text and of the keys and values that are derived from it.
 * References let a short file describe much more data, and such a file is rejected. */
constexpr uint64_t IMPORT_TREE_MAX_BYTES = IMPORT_TEXT_MAX_BYTES + TXN_BYTES_MAX;
/* Maximum number of elements in all lists and mappings while a file is imported, for the same
 * reason. A Consul export needs six per key. */
constexpr unsigned IMPORT_ELEMENTS_MAX = 6 * TXN_LINES_MAX;
/* Maximum nesting depth of an imported file. The parsers are recursive. */
constexpr unsigned IMPORT_DEPTH_MAX = 64;
/* Maximum number of mappings in one YAML merge key. Merging an empty mapping takes time, but counts
 * towards no other limit. */
constexpr unsigned IMPORT_MERGED_MAX = 100;
/* Maximum number of names that one request fetches when an import looks for existing keys. */
constexpr unsigned IMPORT_PAGE_KEYS = 20000;
/* Maximum number of warnings of one kind for an imported file, and of keys in one message. The
 * others are counted. */
constexpr unsigned IMPORT_WARNINGS_MAX = 20;

/* A large transaction is collected in a temporary file. This many bytes are buffered before each
 * write to that file. */
constexpr size_t LARGE_TXN_PENDING_BYTES = 65536;
/* Maximum nesting depth of directories for raftctl export and apply. Each level needs a file
 * descriptor while it is listed. */
constexpr unsigned DIRECTORY_DEPTH_MAX = 256;
/* Maximum bytes that export and apply read from a file at a time. */
constexpr size_t DIRECTORY_READ_BYTES = 65536;

/* ---- pages and output ---- */

/* Before it changes many keys, raftctl prints a preview. Without -diff, the preview lists at most
 * this many keys for each kind of change, such as created or deleted. */
constexpr unsigned PREVIEW_KEYS_MAX = 20;
/* A value is masked as a whole if more secrets than this overlap in it, which keeps the time
 * linear, or if a pattern needs more memory than this to backtrack. */
constexpr unsigned MASK_DEPTH_MAX = 32;
constexpr unsigned SENSITIVE_HEAP_MAX_KIB = 64 << 10;
/* Room for the list SECRETS in console/secrets.js, and for the capturing groups of one pattern. */
constexpr unsigned SENSITIVE_PATTERNS_MAX = 16;
constexpr unsigned SENSITIVE_GROUPS_MAX = 8;
/* A message about a problem names this many keys, each cut to this many characters, and counts the
 * others. */
constexpr unsigned KEY_NAMES_MAX = 5;
constexpr size_t KEY_NAME_SHOWN_MAX = 300;
constexpr size_t KEY_NAMES_TEXT_SIZE = 2048;
/* A rotation ends without consent only if its token has been unused for this long. That covers
 * clients that send a request every minute or few. */
constexpr uint64_t TOKEN_UNUSED_MS = 300000;

/* Maximum number of keys that one request fetches when raftctl lists the keys of a past revision.
 * The number is large because the member scans all later changes for each request. */
constexpr unsigned PAST_PAGE_KEYS = 100000;
/* Maximum number of changes that raftctl history fetches in one request. They are held in memory,
 * each with an old and a new value. */
constexpr unsigned HISTORY_PAGE_ROWS = 100;
/* Maximum number of changes that raftctl history prints without -limit. */
constexpr unsigned HISTORY_DEFAULT_ROWS = 20;
/* Maximum number of characters of a value that raftctl history shows in its table. */
constexpr unsigned HISTORY_VALUE_CHARACTERS_MAX = 40;
/* Largest number of removed and added lines for which a minimal diff is computed. The memory needed
 * grows with the square of this number. Beyond the limit, all lines from the first difference to
 * the last are printed as replaced. */
constexpr unsigned DIFF_EDITS_MAX = 1000;
/* Number of unchanged lines that a diff shows before and after each difference. */
constexpr unsigned DIFF_CONTEXT_LINES = 2;
/* Maximum number of keys that a message names, for one kind of change in an undo, or for a
 * conflict. */
constexpr unsigned UNDO_PRINTED_KEYS_MAX = 5;

static_assert(UNDO_PRINTED_KEYS_MAX <= UNDO_NAMED_MAX, "the response names the keys that are printed");

/* Minimum interval between updates of the progress line on a terminal. */
constexpr uint64_t PROGRESS_REFRESH_MS = 100;
/* Interval at which raftctl asks a member for its progress, if standard error is a terminal. */
constexpr uint64_t PROGRESS_POLL_MS = 500;
/* Pause of backup -now between two polls of the members, in microseconds. */
constexpr uint64_t BACKUP_NOW_POLL_US = 200000;
/* Maximum width of a line of progress. A line that wraps could not be rewritten. */
constexpr unsigned PROGRESS_COLUMNS_MAX = 79;
/* Interval at which raftctl top refreshes its screen. */
constexpr uint64_t TOP_REFRESH_MS = 2000;
/* Maximum number of rows in each table if raftctl top prints its output once, without -limit. */
constexpr unsigned TOP_PRINTED_ROWS = 10;

/* ---- raftctl watch and lock, and the user's commands that they run ---- */

/* Maximum time for which a watch may receive nothing before raftctl reconnects. */
constexpr uint64_t WATCH_SILENCE_MAX_MS = 15000;
/* Pause before each reconnection of a watch. */
constexpr uint64_t WATCH_RESUME_PAUSE_US = 100000;
/* If a signal ends raftctl watch, the user's command gets this long to exit before SIGKILL. */
constexpr uint64_t WATCH_GRACE_MS = 3000;
/* Default -ttl of raftctl lock. raftctl renews the lock, or gives it up if renewals fail, at fixed
 * fractions of the TTL (lock.c). */
constexpr uint64_t LOCK_DEFAULT_TTL_MS = 30000;
/* Duration of one request that waits for a lock's key to change. */
constexpr uint64_t LOCK_POLL_MS = 5000;
/* Time after -timeout for which a waiter of lock -fair awaits a response. The response tells a
 * long queue from an unavailable cluster. */
constexpr uint64_t LOCK_TICKET_GRACE_MS = 2000;
/* Minimum number of times that a waiter renews its ticket within the TTL. */
constexpr unsigned LOCK_TICKET_RENEWALS_PER_TTL = 5;
/* Maximum time to wait for the processes of the user's command to exit after SIGKILL. */
constexpr uint64_t PROCESS_TREE_KILL_LIMIT_MS = 5000;
/* Interval at which raftctl checks whether the processes of the user's command have exited. */
constexpr uint64_t PROCESS_TREE_POLL_US = 10000;

static_assert(API_WATCH_PROGRESS_MS < WATCH_SILENCE_MAX_MS,
              "a member repeats the revision before the watch gives it up");
static_assert(LOCK_POLL_MS < CLIENT_RESPONSE_MS, "a member that waits for a lock's key does not count as hung");
static_assert(RECORD_TTL_MIN_MS <= LOCK_DEFAULT_TTL_MS, "a member takes the default TTL");

/* ---- run and export -follow ---- */

/* Delay from a change of keys until raftctl run restarts its program, or raftctl export rewrites
 * its files. A burst of writes then causes only one restart or export. */
constexpr uint64_t FOLLOW_BATCH_MS = 100;
/* Minimum delay before a retry, after a failure to read or export the keys. The delay doubles with
 * each failure. A change of keys ends the wait early. */
constexpr uint64_t FOLLOW_RETRY_MIN_MS = 1000;
/* Maximum delay before a retry, after repeated failures to read or export the keys. */
constexpr uint64_t FOLLOW_RETRY_MAX_MS = 30000;
/* export -follow lists its keys again once the changes since its last listing exceed both this size
 * and that of the listing. This bounds its temporary file, and the work of each update. */
constexpr uint64_t MIRROR_CHANGES_MIN_BYTES = UINT64_C(4) << 20;
/* If the command of raftctl export -follow runs this long, raftctl reports it, and does so again
 * whenever the time has doubled. */
constexpr uint64_t RELOAD_SLOW_MS = 10000;
/* Maximum number of unusable keys that run and export name. Any further keys are only counted. */
constexpr unsigned UNUSABLE_KEYS_SHOWN_MAX = 1000;
/* Maximum time that a program gets to exit after SIGTERM when raftctl run restarts it, before it
 * gets SIGKILL. Docker allows the same time. The program's orphans then get as long again. */
constexpr int RUN_GRACE_MS = 10000;
/* Maximum size of one NAME=VALUE string in a program's environment. This is Linux's limit on a
 * system with 4 KiB pages. */
constexpr int RUN_VARIABLE_MAX_BYTES = 128 << 10;
/* Maximum size of a program's whole environment. Linux allows no more, however large the stack
 * limit is. */
constexpr size_t RUN_ENVIRONMENT_MAX_BYTES = 6 << 20;
/* Bytes that raftctl leaves unused in the environment, because Linux also counts the paths of the
 * program and its interpreter against that limit. */
constexpr size_t RUN_EXEC_RESERVE_BYTES = 16384;

/* ---- raftctl archive ---- */

constexpr uint64_t ARCHIVE_DAY_MS = UINT64_C(24) * 60 * 60 * 1000;
/* Defaults of -every and -keep. The archiver needs about 100 bytes of memory for each file, and
 * twice that with -command. The defaults keep at most 43200 files. */
constexpr uint64_t ARCHIVE_DEFAULT_EVERY_MS = 60000;
constexpr uint64_t ARCHIVE_DEFAULT_KEEP_MS = 30 * ARCHIVE_DAY_MS;
/* With -command, the time after which a change file is closed although it has no changes. */
constexpr uint64_t ARCHIVE_IDLE_FILE_MS = 10 * 60 * 1000;
/* Minimum of -every. */
constexpr uint64_t ARCHIVE_EVERY_MIN_MS = 1000;
/* Age of the newest base backup at which the next one is taken, if a key has changed. */
constexpr uint64_t ARCHIVE_BASE_EVERY_MS = ARCHIVE_DAY_MS;
/* Maximum time for which the main loop waits for input. */
constexpr uint64_t ARCHIVE_TICK_MS = 100;
/* Minimum interval between two flushes of the change file. */
constexpr uint64_t ARCHIVE_FLUSH_MS = 200;
/* Interval at which the archiver checks for due base backups, uploads and expired files. */
constexpr uint64_t ARCHIVE_CHORES_MS = 250;
/* Maximum time that one such check spends on removing files, besides one large file. */
constexpr uint64_t ARCHIVE_REMOVAL_MS = 50;
/* Minimum interval between two versions of the metrics file. */
constexpr uint64_t ARCHIVE_METRICS_MS = 1000;
/* Interval at which the archiver lists its directory, to notice files that others have removed. */
constexpr uint64_t ARCHIVE_RESCAN_MS = 10 * 60 * 1000;
/* Maximum time for which the watch may receive nothing before the archiver reconnects. */
constexpr uint64_t ARCHIVE_SILENCE_MAX_MS = CLIENT_RESPONSE_MS;
/* Delay before the next watch after a failure, and between two base backups. */
constexpr uint64_t ARCHIVE_RETRY_MS = 1000;
/* Maximum delays (base/backoff.h) after a failed base backup, after a failed upload, and after a
 * base backup that is not the first of its period. */
constexpr uint64_t ARCHIVE_BASE_RETRY_MAX_MS = 10 * 60 * 1000;
constexpr uint64_t ARCHIVE_COMMAND_RETRY_MAX_MS = 60000;
constexpr uint64_t ARCHIVE_BASE_PAUSE_MAX_MS = 60 * 60 * 1000;
/* Time after which -command is killed. It equals the default for -backup-command. */
constexpr uint64_t ARCHIVE_COMMAND_MS = 60 * 60 * 1000;
/* Time for which the destination may refuse a file, while it accepts others, before a new base
 * backup makes that file unnecessary for the newest moments. */
constexpr uint64_t ARCHIVE_HOLE_MS = 60000;
/* Bytes of archive.uploaded that are read: enough for 5000 refused files. The files that the rest
 * names are uploaded again. */
constexpr size_t ARCHIVE_UPLOADED_BYTES_MAX = 1 << 20;
/* Maximum bytes of the watch that are read at a time. */
constexpr size_t ARCHIVE_PIECE_BYTES = 16384;
/* Maximum size of a watch's line that is not a change. A longer one ends the watch. */
constexpr size_t ARCHIVE_OTHER_LINE_BYTES = 2 * AUTH_STEP_MAX_BYTES;
/* Bytes of changes in memory at which they are written to the file, even within a revision. */
constexpr size_t ARCHIVE_PENDING_BYTES = 1 << 20;
/* A base backup fails rather than leave less space for changes than this many bytes, or than the
 * disk's size divided by the second number. */
constexpr size_t ARCHIVE_RESERVE_BYTES = 256 << 20;
constexpr unsigned ARCHIVE_RESERVE_SHARE = 20;

static_assert(ARCHIVE_TICK_MS + ARCHIVE_FLUSH_MS < 1000, "a change is flushed within a second");
static_assert(API_WATCH_DETAILS_MS < ARCHIVE_SILENCE_MAX_MS, "an idle watch is not taken for a broken one");

/* ---- the proofs of an archive ---- */

/* Time after which the newest base backup is proven again. A busy cluster has a new one by then. */
constexpr uint64_t PROOF_REPEAT_MS = ARCHIVE_BASE_EVERY_MS + ARCHIVE_DAY_MS / 24;
/* Time by which files outlast -keep while a proof is due. A later proof may find no previous base
 * backup. */
constexpr uint64_t PROOF_GRACE_MS = ARCHIVE_DAY_MS / 4;
/* Maximum delay after a proof that had no result, or found a corrupt file. */
constexpr uint64_t PROOF_RETRY_MAX_MS = 60 * 60 * 1000;
/* Minimum time for which a disproof is reported, so that a scrape and an alert catch it. */
constexpr uint64_t PROOF_HOLD_MS = 15 * 60 * 1000;
/* The pause after a check of the files is this multiple of its CPU time, within these bounds. Its
 * duration would include the time for which a busy machine made it wait. */
constexpr unsigned PROOF_CHECK_PAUSE_FACTOR = 200;
constexpr uint64_t PROOF_CHECK_PAUSE_MIN_MS = 10000;
constexpr uint64_t PROOF_CHECK_PAUSE_MAX_MS = 60 * 60 * 1000;
/* The archiver's proofs have the lowest priority. */
constexpr unsigned PROOF_NICENESS = 19;
/* Bytes of lease ids that a proof sorts in memory at a time, besides the memory of a rebuild. */
constexpr size_t PROOF_SORT_BYTES = 1 << 20;
/* Maximum bytes of a percent-encoded key in the message about a difference. The rest is omitted. */
constexpr size_t PROOF_KEY_SHOWN_BYTES = 200;

/* ---- raftctl backup -archive ---- */

/* Bytes of keys that a rebuild sorts in memory at a time. It needs as much again for leases. */
constexpr size_t REBUILD_SORT_BYTES = 16 << 20;
/* A rebuild waits this long for a running archiver to reach a time that is at most this far beyond
 * the archive's end, and looks again at the second interval. */
constexpr uint64_t REBUILD_WAIT_MS = 5000;
constexpr uint64_t REBUILD_POLL_MS = 100;
/* Difference from raftctl's clock beyond which the beginning or the end of a period counts as set
 * by a wrong clock. */
constexpr uint64_t REBUILD_CLOCK_SKEW_MS = 30000;
/* TTL of a lease that had ended before the archiver received its keys, so that the TTL is unknown.
 * The keys must expire, but a client that still holds the lease gets time to renew it. */
constexpr uint64_t REBUILD_GUESSED_TTL_MS = 60000;
/* Maximum number of times that a rebuild lists the directory, if that changes meanwhile. */
constexpr unsigned REBUILD_LISTINGS_MAX = 10;

static_assert(NODE_REPORT_MS + API_WATCH_DETAILS_MS + ARCHIVE_TICK_MS + ARCHIVE_FLUSH_MS < REBUILD_WAIT_MS,
              "a running archiver reaches the present time during the wait");

/* ---- raftctl history -archive ---- */

/* Maximum number of rows that a search of an archive selects at a time, at about 150 bytes each.
 * For a greater -limit, it reads some files again. */
constexpr unsigned SEARCH_BATCH_ROWS = 200000;

/* ---- raftctl init ---- */

/* Default lifetime (-ttl) of the certificates that raftctl init creates. */
constexpr int64_t INIT_DEFAULT_TTL_S = (time_t)365 * 24 * 60 * 60;
/* Lifetime of the CA that raftctl init creates. It is long because a new CA must be distributed to
 * every client. */
constexpr unsigned INIT_CA_DAYS = 30 * 365;
/* A certificate is valid from this long before its creation, so that machines whose clocks are
 * behind accept it. */
constexpr int64_t INIT_BACKDATED_S = 24L * 60 * 60;
/* Maximum number of additional host names (-alias) in the members' certificates. */
constexpr unsigned INIT_ALIASES_MAX = 32;
/* Certificates whose lifetimes differ by less than this were issued with the same -ttl. */
constexpr int64_t INIT_LIFETIME_SLACK_S = 60;
/* Maximum number of names and addresses in one member's certificate, including the aliases. init.c
 * asserts that the number suffices. */
constexpr unsigned INIT_SERVER_HOSTS_MAX = 36;
/* Maximum number of directories that nftw(3) keeps open while raftctl init removes its temporary
 * directory. */
constexpr unsigned INIT_OPEN_DIRECTORIES_MAX = 8;
/* Maximum size of the file for -rclone-config. A remote takes a few hundred bytes, so a larger file
 * is a mistake, and is rejected. */
constexpr size_t INIT_RCLONE_CONFIG_MAX_BYTES = (size_t)1 << 20;
/* Pause before init rotate-ca asks a member again whether it has reloaded a file. */
constexpr uint64_t INIT_PROBE_PAUSE_US = 200000;

static_assert(INIT_DEFAULT_TTL_S < (time_t)INIT_CA_DAYS * 24 * 60 * 60, "a new CA outlasts its certificates");

#endif
