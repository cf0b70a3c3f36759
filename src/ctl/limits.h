/* limits.h -- limits and tuning of raftctl, for all subdirectories. Many are derived from the
 * server's limits. */
#ifndef CTL_LIMITS_H
#define CTL_LIMITS_H

#include <time.h>

#include "api/limits.h"
#include "api_common/limits.h"
#include "auth/limits.h"
#include "base/limits.h"
#include "front/limits.h"
#include "raft/limits.h"
#include "server/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- servers ---- */

/* Server addresses that raftctl accepts. */
#define CLIENT_SERVERS_MAX 32
/* The timeout for one quick request is at most -timeout divided by this number. That many
 * unresponsive members can therefore be tried within -timeout. */
#define CLIENT_PROBES_PER_TIMEOUT 4
/* Pause after the last server before the first is tried again. */
#define CLIENT_ROUND_PAUSE_US 100000
/* Poll interval until a member is ready, or has advanced its compact revision. */
#define CLIENT_POLL_PAUSE_US 100000
/* The largest -cert file that raftctl reads itself. libcurl is given the path of a larger file. */
#define CLIENT_CERT_FILE_MAX_BYTES (1 << 20)
/* After a token is rejected, raftctl rereads the token file. If the file is being replaced just
 * then, raftctl waits this long for the new token. */
#define CLIENT_TOKEN_FILE_WAIT_MS 10000
/* Cap on Retry-After, so that raftctl notices when the rate limit is raised. */
#define CLIENT_RETRY_AFTER_MAX_S 60

_Static_assert(RAFT_MEMBERS_MAX <= CLIENT_SERVERS_MAX, "all members of a cluster can be named");

/* ---- response timeouts ---- */

/* Time within which a running member always responds. The member itself gives up waiting for a
 * majority after SERVICE_DEADLINE_MS. */
#define CLIENT_RESPONSE_MS (SERVICE_DEADLINE_MS + 2000)
/* Idle timeout of a listing. A member that finds no key to send may stay silent until its own time
 * limit for the read, SERVICE_READ_MS. */
#define LISTING_SILENCE_MS (SERVICE_READ_MS + 5000)
/* Timeout of a prefix deletion. The leader counts or deletes the keys before it responds, which is
 * slow for millions of keys. */
#define DELETION_RESPONSE_MS 600000
/* Timeout of an undo, which the leader applies before it responds. */
#define UNDO_RESPONSE_MS 600000
/* Timeout of a large transaction, which the leader applies before it responds. */
#define LARGE_TXN_RESPONSE_MS 600000
/* Timeout of the dry run that verifies an undo before raftctl suggests it. */
#define UNDO_OFFER_MS (SERVICE_DEADLINE_MS + SERVICE_READ_MS)
/* Minimum idle timeout of a backup. A member sends nothing until the backup is on its own disk. */
#define BACKUP_SILENCE_MIN_MS (10 * 60 * 1000)
/* The timeout of a restore is RESTORE_RESPONSE_MIN_MS, plus 1 ms for each
 * RESTORE_SLOWEST_BYTES_A_MS bytes of the backup, that is, 2 s per MB. The leader responds only
 * when it has replicated the whole backup. */
#define RESTORE_RESPONSE_MIN_MS    600000
#define RESTORE_SLOWEST_BYTES_A_MS 500

_Static_assert(SERVICE_SURVEY_MS < CLIENT_RESPONSE_MS, "a member that waits for a survey does not count as hung");
_Static_assert(SERVICE_DEADLINE_MS + NODE_APPLIER_WAIT_MAX_MS < DELETION_RESPONSE_MS,
               "raftctl waits for a deletion as long as the leader does");
_Static_assert(SERVICE_DEADLINE_MS + NODE_APPLIER_WAIT_MAX_MS < UNDO_RESPONSE_MS,
               "raftctl waits for an undo as long as the leader does");

/* ---- input ---- */

/* Maximum number of bytes that raftctl reads for a value. Longer input is truncated. A truncated
 * value is never stored, because it still exceeds every possible -max-value-size. */
#define INPUT_MAX_BYTES (OPTIONS_VALUE_SIZE_MAX + (1u << 20))
/* The longest TTL that a server accepts. */
#define INPUT_TIME_MAX_S (RECORD_TTL_MAX_MS / 1000)
/* Characters of a user's name. */
#define USER_NAME_MAX (USER_NAME_SIZE - 1)
/* Minimum length of a word for "did you mean". Shorter words are a prefix of too many names, or one
 * typo away from too many. */
#define SUGGEST_LETTERS_MIN 3
/* Limit on the input that is kept in memory if no temporary file can be written. The limit matters
 * because raftctl may run in a member's container, and share its memory limit. */
#define SPOOL_MEMORY_MAX_MIB 256
/* Maximum size of a membership request. */
#define MEMBERS_BODY_MAX_BYTES 1000

_Static_assert(MEMBER_NAME_MAX + 2 * ADDRESS_MAX < MEMBERS_BODY_MAX_BYTES,
               "a request has space for a name and its addresses");
_Static_assert(MEMBERS_BODY_MAX_BYTES <= JSON_BODY_MAX_BYTES, "a member takes each such request");

/* raftctl import sends its input in parts of this size, which is as much as a leader replicates at
 * a time. A part ends with the line that exceeds this size. */
#define IMPORT_PART_BYTES (BULK_BATCHES * BULK_BATCH_BYTES)
/* Response timeout for one part. */
#define IMPORT_PART_RESPONSE_MS 120000

_Static_assert(HTTP_BODY_MS + IMPORT_PART_BYTES / HTTP_BYTES_A_MS + SERVICE_DEADLINE_MS < IMPORT_PART_RESPONSE_MS,
               "raftctl waits longer than a member allows for the body of a part and its last batch");

/* Write buffer for the temporary file of a large transaction. */
#define LARGE_TXN_PENDING_BYTES 65536
/* Directory depth for export and apply. Each level holds a descriptor while it is listed. */
#define DIRECTORY_DEPTH_MAX  256
#define DIRECTORY_READ_BYTES 65536 /* bytes read from a file at a time */

/* ---- pages and output ---- */

/* Limits of a preview without -diff. The first is the number of keys listed for each kind of
 * change. The changed lines of a key are shown only if its old and new values together fit in the
 * second. */
#define PREVIEW_KEYS_MAX       20
#define PREVIEW_DIFF_MAX_BYTES 65536

/* Keys per request when a past revision is listed. The number is large because each request makes
 * the member read all changes since that revision. */
#define PAST_PAGE_KEYS 100000
/* Rows per history page. A page is held in memory, with two values per row. */
#define HISTORY_PAGE_ROWS 100
/* Changes that raftctl history prints without -limit. */
#define HISTORY_DEFAULT_ROWS 20
/* Characters of a value shown in the table. */
#define HISTORY_VALUE_CHARACTERS_MAX 40
/* Largest number of removed and added lines for which a minimal diff is computed. The memory needed
 * grows with the square of this number. Beyond the limit, all lines from the first difference to
 * the last are printed as replaced. */
#define DIFF_EDITS_MAX 1000
/* Context lines before and after a difference. */
#define DIFF_CONTEXT_LINES 2
/* Keys printed for each group of keys that an undo changes. */
#define UNDO_PRINTED_KEYS_MAX 5

_Static_assert(UNDO_PRINTED_KEYS_MAX <= UNDO_NAMED_MAX, "the response names the keys that are printed");

#define PROGRESS_REFRESH_MS 100  /* refresh interval of the progress line on a terminal */
#define TOP_REFRESH_MS      2000 /* refresh interval of top */
#define TOP_PRINTED_ROWS    10   /* rows per table when printed once, without -limit */

/* ---- watch, lock and their commands ---- */

/* A watch that has received nothing for WATCH_SILENCE_MAX_MS reconnects. It pauses for
 * WATCH_RESUME_PAUSE_US before each reconnection. */
#define WATCH_SILENCE_MAX_MS  15000
#define WATCH_RESUME_PAUSE_US 100000
/* If a signal ends raftctl watch, the user's command gets this long to exit before SIGKILL. */
#define WATCH_GRACE_MS 3000
/* Default -ttl of a lock. The times at which the lock is renewed or given up are fractions of the
 * TTL (lock.c). */
#define LOCK_DEFAULT_TTL_MS 30000
/* Timeout and poll interval for a command's processes to exit after SIGKILL. */
#define PROCESS_TREE_KILL_LIMIT_MS 5000
#define PROCESS_TREE_POLL_US       10000

_Static_assert(API_WATCH_PROGRESS_MS < WATCH_SILENCE_MAX_MS,
               "a member repeats the revision before the watch gives it up");
_Static_assert(RECORD_TTL_MIN_MS <= LOCK_DEFAULT_TTL_MS, "a member takes the default TTL");

/* ---- run and export -follow ---- */

/* Delay between a change of keys and the resulting restart or export, so that a burst of writes
 * causes only one. */
#define FOLLOW_BATCH_MS 100
/* Exponential backoff after a failure to read or export the keys. A change of keys ends the
 * wait. */
#define FOLLOW_RETRY_MIN_MS 1000
#define FOLLOW_RETRY_MAX_MS 30000
/* Grace period of a restart, between SIGTERM and SIGKILL; the same as in Docker. */
#define RUN_GRACE_MS 10000
/* Linux's size limits. The first is for one NAME=VALUE string, on a system with 4 KiB pages. The
 * second is for the whole environment, and applies however large the stack limit is. */
#define RUN_VARIABLE_MAX_BYTES    (128 << 10)
#define RUN_ENVIRONMENT_MAX_BYTES (6u << 20)
/* Part of the environment limit that is reserved for the paths of the program and its
 * interpreter. */
#define RUN_EXEC_RESERVE_BYTES 16384

/* ---- raftctl init ---- */

/* Default -ttl of a certificate. */
#define INIT_DEFAULT_TTL_S ((time_t)365 * 24 * 60 * 60)
/* Validity of the CA. It is long because a new CA must be distributed to every client. */
#define INIT_CA_DAYS (30 * 365)
/* Backdating of certificates, for machines whose clocks are behind. */
#define INIT_BACKDATED_S (24L * 60 * 60)
/* Additional host names (-alias) for the members. */
#define INIT_ALIASES_MAX 32
/* Names and addresses in one member's certificate, including the aliases. init.c asserts that the
 * number suffices. */
#define INIT_SERVER_HOSTS_MAX 36
/* Directories that nftw(3) may keep open while it removes the temporary directory. */
#define INIT_OPEN_DIRECTORIES_MAX 8

_Static_assert(INIT_DEFAULT_TTL_S < (time_t)INIT_CA_DAYS * 24 * 60 * 60, "a new CA outlasts its certificates");

#endif
