/* limits.h -- limits and tunings of raftctl, for all folders below this one. Many follow from those
 * of the server. */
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

/* Addresses that raftctl can be given. */
#define CLIENT_SERVERS_MAX 32
/* So many members may hang before -timeout is over. */
#define CLIENT_PROBES_PER_TIMEOUT 4
/* After the last server, before the first is asked again. */
#define CLIENT_ROUND_PAUSE_US 100000
/* Between two questions whether a member is ready, or has raised its floor. */
#define CLIENT_POLL_PAUSE_US 100000
/* The largest -cert file that raftctl reads itself. libcurl is given the path of a larger file. */
#define CLIENT_CERT_FILE_MAX_BYTES (1 << 20)
/* After a token was refused, a token file that is being replaced gets this long to be complete. */
#define CLIENT_TOKEN_FILE_WAIT_MS 10000
/* A longer Retry-After is cut to this, so that raftctl notices when the rate limit is raised. */
#define CLIENT_RETRY_AFTER_MAX_S 60

_Static_assert(RAFT_MEMBERS_MAX <= CLIENT_SERVERS_MAX, "all members of a cluster can be named");

/* ---- waiting for an answer ---- */

/* A member that runs answers within this time: it waits for a quorum until its deadline. */
#define CLIENT_ANSWER_MS (SERVICE_DEADLINE_MS + 2000)
/* A member ends a listing after SERVICE_READ_MS, in which it may have found no key to send. */
#define LISTING_SILENCE_MS (SERVICE_READ_MS + 5000)
/* The leader counts or deletes the keys of a prefix before it answers, which takes long for
 * millions. */
#define DELETION_ANSWER_MS 600000
/* Likewise it answers when it has applied an undo. */
#define UNDO_ANSWER_MS 600000
/* And when it has applied a large transaction. */
#define LARGE_TXN_ANSWER_MS 600000
/* For the dry run by which the offer of an undo is checked. */
#define UNDO_OFFER_MS (SERVICE_DEADLINE_MS + SERVICE_READ_MS)
/* A member sends nothing until it has written the backup to its own disk. */
#define BACKUP_SILENCE_MIN_MS (10 * 60 * 1000)
/* The leader answers when it has replicated the whole backup, which gets 1 ms more for each so many
 * bytes. */
#define RESTORE_ANSWER_MIN_MS      600000
#define RESTORE_SLOWEST_BYTES_A_MS 500

_Static_assert(SERVICE_SURVEY_MS < CLIENT_ANSWER_MS, "a member that waits for a survey does not count as hung");
_Static_assert(SERVICE_DEADLINE_MS + NODE_APPLIER_WAIT_MAX_MS < DELETION_ANSWER_MS,
               "raftctl waits for a deletion as long as the leader does");
_Static_assert(SERVICE_DEADLINE_MS + NODE_APPLIER_WAIT_MAX_MS < UNDO_ANSWER_MS,
               "raftctl waits for an undo as long as the leader does");

/* ---- input ---- */

/* Of a value. This is more than any -max-value-size, so the server refuses one that is cut off
 * here. */
#define INPUT_MAX_BYTES (OPTIONS_VALUE_SIZE_MAX + (1u << 20))
/* The longest time to live that a server takes. */
#define INPUT_TIME_MAX_S (RECORD_TTL_MAX_MS / 1000)
/* Characters of a user's name. */
#define USER_NAME_MAX (USER_NAME_SIZE - 1)
/* For "did you mean": fewer letters begin too many names, and are one slip away from too many. */
#define SUGGEST_LETTERS_MIN 3
/* Of a pipe that is kept in memory: raftctl may share the limit of a container with a member. */
#define SPOOL_MEMORY_MAX_MIB 256
/* Of a request about a member. */
#define MEMBERS_BODY_MAX_BYTES 1000

_Static_assert(MEMBER_NAME_MAX + 2 * ADDRESS_MAX < MEMBERS_BODY_MAX_BYTES,
               "a request has room for a name and its addresses");
_Static_assert(MEMBERS_BODY_MAX_BYTES <= JSON_BODY_MAX_BYTES, "a member takes each such request");

/* As much as a leader has on its way at a time. A part ends with the line that exceeds it. */
#define IMPORT_PART_BYTES (BULK_BATCHES * BULK_BATCH_BYTES)
/* The wait for the answer to one part. */
#define IMPORT_PART_ANSWER_MS 120000

_Static_assert(HTTP_BODY_MS + IMPORT_PART_BYTES / HTTP_BYTES_A_MS + SERVICE_DEADLINE_MS < IMPORT_PART_ANSWER_MS,
               "raftctl waits longer than a member allows for the body of a part and its last batch");

/* Lines of a large transaction go to its temporary file in pieces of this size. */
#define LARGE_TXN_PENDING_BYTES 65536
/* Folders within each other, for export and apply: each takes a descriptor while it is listed. */
#define FOLDER_DEPTH_MAX  256
#define FOLDER_READ_BYTES 65536 /* of a file, at a time */

/* ---- pages and output ---- */

/* Without -diff a preview names so many keys of each kind of change, and shows the lines of a key
 * whose two values have at most so many bytes. */
#define PREVIEW_KEYS_MAX       20
#define PREVIEW_DIFF_MAX_BYTES 65536

/* For each page of the past a member reads all changes since then, so the pages are large. */
#define PAST_PAGE_KEYS 100000
/* A page is in memory, with two values for each row. */
#define HISTORY_PAGE_ROWS 100
/* Changes that raftctl history prints without -limit. */
#define HISTORY_DEFAULT_ROWS 20
/* Of a value in the table. */
#define HISTORY_VALUE_CHARACTERS_MAX 40
/* With more lines removed and added than this, all from the first difference to the last are
 * printed as replaced. The search takes memory by the square of it. */
#define DIFF_EDITS_MAX 1000
/* Before and after a difference. */
#define DIFF_CONTEXT_LINES 2
/* Of each group of keys that an undo changes. */
#define UNDO_PRINTED_KEYS_MAX 5

_Static_assert(UNDO_PRINTED_KEYS_MAX <= UNDO_NAMED_MAX, "the answer names the keys that are printed");

#define PROGRESS_REFRESH_MS 100  /* of the line of progress on a terminal */
#define TOP_REFRESH_MS      2000 /* of the screen of top */
#define TOP_PRINTED_ROWS    10   /* of each table that is printed once, without -limit */

/* ---- watch, lock and their commands ---- */

/* Without a line; then the watch is resumed, after this pause. */
#define WATCH_SILENCE_MAX_MS  15000
#define WATCH_RESUME_PAUSE_US 100000
/* For the command, between a signal that ends the watch and SIGKILL. */
#define WATCH_GRACE_MS 3000
/* Without -ttl. lock.c divides this time into tenths. */
#define LOCK_DEFAULT_TTL_MS 30000
/* For the processes of a command to end after SIGKILL, and between two looks at them. */
#define FAMILY_KILL_LIMIT_MS 5000
#define FAMILY_LOOK_PAUSE_US 10000

_Static_assert(API_WATCH_PROGRESS_MS < WATCH_SILENCE_MAX_MS,
               "a member repeats the revision before the watch gives it up");
_Static_assert(RECORD_TTL_MIN_MS <= LOCK_DEFAULT_TTL_MS, "a member takes the default time to live");

/* ---- raftctl init ---- */

/* Of a certificate, without -ttl. */
#define INIT_DEFAULT_TTL_S ((time_t)365 * 24 * 60 * 60)
/* Long, since a new authority must reach every client. */
#define INIT_AUTHORITY_DAYS (30 * 365)
/* For machines whose clocks are behind this one's. */
#define INIT_BACKDATED_S (24L * 60 * 60)
/* Further names of the members. */
#define INIT_ALIASES_MAX 32
/* The names and addresses by which clients may know a member; init.c asserts that they suffice. */
#define INIT_SERVER_HOSTS_MAX 36
/* While a draft is removed. */
#define INIT_OPEN_FOLDERS_MAX 8

_Static_assert(INIT_DEFAULT_TTL_S < (time_t)INIT_AUTHORITY_DAYS * 24 * 60 * 60,
               "a new authority outlasts its certificates");

#endif
