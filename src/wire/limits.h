/* limits.h -- the sizes of keys, entries and frames, and the limits of their readers.
 *
 * Decoders reject an entry, frame or file that exceeds the limits in the first four sections.
 * Changing these limits therefore requires a new format or protocol version. */
#ifndef WIRE_LIMITS_H
#define WIRE_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "raft/limits.h"

/* ---- keys and commands ---- */

/* Maximum size of a client's key, in bytes. For comparison, Vault has keys of 528 bytes for a path
 * of seven parts, and Kubernetes has keys of 581 bytes for a custom resource. */
constexpr int COMMAND_KEY_MAX = 4096;
/* Size, in bytes, of a buffer that can hold any key, or the end of any key range. */
constexpr unsigned RECORD_KEY_MAX = COMMAND_KEY_MAX + 1;
/* Maximum TTL of a key or lease, in milliseconds, as in etcd. */
constexpr uint64_t RECORD_TTL_MAX_MS = UINT64_C(9000000000000);
/* Maximum bytes of a user name, and of a client address, in the history. */
constexpr unsigned ORIGIN_TEXT_MAX = 255;
/* Maximum number of key prefixes in one undo or history search. Kubernetes has a prefix for each
 * kind of resource. */
constexpr unsigned HISTORY_PREFIXES_MAX = 1024;
/* Longest temporary clock error, in milliseconds, that a search of the history by time tolerates.
 * If a clock was wrong for longer, the search may find the wrong revision. To detect a clock error,
 * the search scans the changes of at most this period. */
constexpr uint64_t HISTORY_CLOCK_TRANSIENT_MS = 600000;
/* Maximum size, in bytes, of the list of changes (history rows) that an undo command reverses
 * (row_runs.h). A row that is not adjacent to the previous one takes 3 to 5 bytes. */
constexpr size_t UNDO_RUNS_MAX_BYTES = 48 << 20;
/* Maximum number of steps (comparisons, reads, puts, deletes and skips) in one transaction. */
constexpr unsigned TXN_STEPS_MAX = 1 << 20;
/* Maximum number of steps in one transaction in the store formats before FORMAT_USERS. */
constexpr unsigned TXN_OLD_STEPS_MAX = 16384;
/* Size of an encoded transaction step in bytes, excluding its key, range end and value. A step
 * takes 2 more bytes if the number of steps that it skips needs 32 bits. */
constexpr unsigned TXN_STEP_BYTES = 35;

static_assert(COMMAND_KEY_MAX < 1 << 14, "a command has two flags above the size of its key");

/* ---- users and roles ---- */

/* Maximum size of a user or role name, in bytes. Kamaji, a manager of Kubernetes control planes,
 * forms such names by joining two names of up to 63 bytes each. */
constexpr unsigned AUTH_NAME_MAX = 200;
/* Maximum size of a password hash, in bytes. A bcrypt hash has 60. */
constexpr unsigned AUTH_PASSWORD_HASH_MAX = 128;
/* Maximum size, in bytes, of a user's list of roles, or of a user's or role's list of permissions:
 * about 5000 items. The limit is needed because each change rewrites the whole list. */
constexpr size_t AUTH_LIST_MAX_BYTES = 256 << 10;
/* Maximum total size of users, roles and rate limits, in bytes: about 100 000 users with a role
 * each. Each member also holds these records in memory. */
constexpr size_t AUTH_STATE_MAX_BYTES = 64 << 20;
/* Maximum number of ended logins in a user's record, at 8 bytes each. The next sign-out ends all of
 * the user's logins instead, which empties the list. */
constexpr unsigned AUTH_ENDED_LOGINS_MAX = 128;
/* Bytes that each record counts towards AUTH_STATE_MAX_BYTES in addition to its key and value. */
constexpr unsigned AUTH_RECORD_OVERHEAD = 96;
/* Hard maximum of the total size of users, roles and rate limits, in bytes. It is higher than
 * AUTH_STATE_MAX_BYTES, because a password or token can be set even when AUTH_STATE_MAX_BYTES is
 * reached, and can make a small user record more than twice as large. */
constexpr uint64_t AUTH_STATE_BOUND_BYTES = 3 * (uint64_t)AUTH_STATE_MAX_BYTES;

static_assert(AUTH_NAME_MAX <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");

/* ---- entries ---- */

/* Maximum size of an entry without its header, in bytes. */
constexpr unsigned ENTRY_PAYLOAD_MAX = 64 << 20;
/* Maximum total size, in bytes, of the records or transaction steps in one command. */
constexpr unsigned COMMAND_PART_MAX = ENTRY_PAYLOAD_MAX - (64u << 10);
/* Upper bound of indexes and terms, so that additions cannot overflow. */
constexpr uint64_t ENTRY_POSITION_LIMIT = UINT64_C(1) << 62;

static_assert(OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < COMMAND_PART_MAX,
              "the largest key and value fit into a command");
static_assert(UNDO_RUNS_MAX_BYTES + HISTORY_PREFIXES_MAX * (4 + COMMAND_KEY_MAX) < COMMAND_PART_MAX,
              "the largest undo fits into an entry");
static_assert(ENTRY_POSITION_LIMIT <= RAFT_INDEX_MAX, "the core takes every index that decodes");

/* Maximum size of a member's name in bytes, with the NUL. A name consists of letters, digits, "-",
 * "_" and ".". */
constexpr unsigned MEMBER_NAME_MAX = 64;
/* Maximum size of etcd's --name that MemberList reports, with the NUL; any host name fits. For a
 * longer name, it reports the shortened one (member_name_shorten). */
constexpr unsigned MEMBER_FULL_NAME_MAX = 256;
/* Maximum number of removed members that a configuration remembers. */
constexpr unsigned MEMBERS_REMOVED_MAX = 16;
/* Maximum size of an encoded configuration (members.h), in bytes; members.c asserts that this
 * suffices. */
constexpr size_t MEMBERS_SIZE_MAX = 16384;

static_assert(MEMBERS_SIZE_MAX <= ENTRY_PAYLOAD_MAX, "a configuration fits into an entry");

/* ---- frames between members, and recordings ---- */

/* Maximum size of a frame's payload, in bytes: enough for the largest entry and the fixed part of
 * its message. */
constexpr unsigned FRAME_PAYLOAD_MAX = ENTRY_PAYLOAD_MAX + (2u << 20);
/* Maximum size, in bytes, of a frame before the handshake is complete, so that unknown peers cannot
 * cause large allocations. */
constexpr unsigned FRAME_GREETING_MAX = 4096;
/* Maximum number of bytes of a snapshot file in one frame. */
constexpr size_t SNAPSHOT_CHUNK_BYTES_MAX = 256 << 10;
/* Maximum size, in bytes, of the report on its recent client activity that a member sends to
 * another member (survey.h). */
constexpr size_t SURVEY_RESPONSE_MAX_BYTES = 1 << 20;
/* Maximum size, in bytes, of one block in a recording of the Raft core's inputs (recording.h). A
 * block can hold the core's largest state, followed by the largest input. */
constexpr unsigned RECORDING_BLOCK_MAX = 384 << 10;

/* ---- limits on proposals ---- */

/* Minimum TTL that a client may request, in milliseconds. */
constexpr int RECORD_TTL_MIN_MS = 1000;
/* A backup is rejected if its index, term or revision reaches this limit. No real server gets that
 * far. */
constexpr uint64_t RESTORED_POSITION_LIMIT = ENTRY_POSITION_LIMIT / 2;
/* The LMDB page size, in bytes, that is assumed when an entry's disk space is first estimated
 * (cost.h). The leader later corrects the estimate with its store's real page size. */
constexpr size_t COST_PAGE_BYTES = 4096;

/* Size of the smallest value that is compressed, in bytes. Smaller ones shrink too little. */
constexpr size_t COMPRESSION_VALUE_MIN = 1000;
/* A value stays plain unless it shrinks by 1/COMPRESSION_SAVED_PART of its size. A smaller gain is
 * not worth an expansion for each reader. */
constexpr unsigned COMPRESSION_SAVED_PART = 8;
/* The most that LZ4 can shrink a value, as a factor. */
constexpr unsigned COMPRESSION_RATIO_MAX = 255;

/* A longer value is not a number (counter.h). This leaves room for padding and leading zeros. */
constexpr size_t COUNTER_VALUE_MAX_BYTES = 128;
/* Stored size, in bytes, above which a value is large: it is not worth writing twice. It
 * bypasses the update queue, and is kept apart from its key (store/kv/kv_values.h). */
constexpr size_t LARGE_VALUE_BYTES = 32 << 10;

/* ---- memory ---- */

/* Maximum bytes of forwarded requests and responses that may wait at one end of a connection
 * between members. A struct bytes that holds such a queue must allow at least this size. */
constexpr unsigned FRAME_QUEUE_MAX = 256 << 20;
/* Maximum total size, in bytes, of the records that one transaction reads. */
constexpr unsigned TXN_OUTPUT_MAX = 256 << 20;
/* Number of consecutive comparisons whose outcomes a transaction's result reports (struct
 * command_failures). */
constexpr unsigned COMMAND_COMPARES_REPORTED = 128;

static_assert(OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < TXN_OUTPUT_MAX, "a transaction can read the largest record");
static_assert(COMMAND_COMPARES_REPORTED % 64 == 0, "a result has a bit for each comparison in words of 64");

/* Maximum size, in bytes, of the list of changes that one batch of entries makes (changes.h):
 * enough for the deletion of 300 000 keys. */
constexpr size_t CHANGES_BYTES_MAX = 32 << 20;
/* Maximum total size, in bytes, of the records that are read by a transaction that goes through the
 * log. A transaction that reads more still takes effect, but its output is dropped. */
constexpr unsigned TXN_WRITE_OUTPUT_MAX = 64 << 20;
/* Bytes of transaction output at which the applier ends a batch early. The output is copied while
 * the mutex is held. */
constexpr unsigned CHANGES_OUTPUTS_FULL = 4 << 20;
/* Maximum total size, in bytes, of the changed users and roles in a change list. Beyond this limit
 * the applier reloads all users and roles. */
constexpr unsigned CHANGES_AUTH_MAX = 8 << 20;
/* Maximum size of the records in a step of the users (auth_step.h), and of the recent steps that a
 * member holds; a new user needs about 200 bytes. An archive that misses a step needs a new base
 * backup. */
constexpr size_t AUTH_STEP_MAX_BYTES = 256 << 10;
constexpr size_t AUTH_STEPS_KEPT_BYTES = 2 << 20;
/* Number of unsuccessful scans of a change list after which the list is indexed by key. By then the
 * scans have cost about as much as building the index. */
constexpr unsigned CHANGES_PASSES_UNINDEXED = 4;
/* Number of changes that are sorted and added to a change list's index at a time, which takes a few
 * milliseconds. */
constexpr unsigned CHANGES_INDEX_RUN = 16384;

/* ---- JSON Lines ---- */

/* Maximum size of one escaped byte of a key or value: \u00xx. */
constexpr unsigned JSON_ESCAPED_MAX = 6;
/* Maximum size, in bytes, of the JSON line for one key, excluding the value. */
constexpr size_t JSON_PAIR_REST_BYTES = JSON_ESCAPED_MAX * COMMAND_KEY_MAX + 4096;
/* Maximum length of a line in a JSON Lines backup, in bytes. */
constexpr size_t JSON_LINE_MAX_BYTES = 256 << 20;
/* Maximum length of the first line (the header) of a JSON Lines backup, in bytes. */
constexpr size_t JSON_LINE_HEADER_MAX_BYTES = 1 << 20;
/* Maximum bytes of consecutive empty lines. No other limit applies to such lines. */
constexpr size_t JSON_EMPTY_LINES_MAX_BYTES = 1 << 20;
/* Maximum nesting depth of arrays and objects in a JSON field that the reader ignores. */
constexpr unsigned JSON_LINE_DEPTH_MAX = 64;

static_assert(JSON_LINE_MAX_BYTES >= JSON_ESCAPED_MAX * OPTIONS_VALUE_SIZE_MAX + JSON_PAIR_REST_BYTES,
              "a line holds the largest value, with each byte escaped");

/* Length of an unfinished line, in bytes, at which the reader tests whether the line can still
 * become valid JSON. This keeps a file without a newline from being buffered whole. */
constexpr size_t JSON_LINE_SCANNED_BYTES = 64 << 10;
/* Number of bytes that are searched for the opening brace of a line that has reached
 * JSON_LINE_SCANNED_BYTES. */
constexpr size_t JSON_LINE_BEGIN_BYTES = 64;
/* Number of bytes at the start of a rejected file that are examined to recognize another program's
 * format. */
constexpr size_t JSON_LINE_SNIFFED_BYTES = 4096;
/* Maximum number of bytes of an unknown name that an error message quotes. */
constexpr unsigned QUOTED_NAME_MAX = 40;
/* Number of bytes that a reader of backups and snapshots (reader.h) requests from its input at a
 * time. */
constexpr size_t READER_PIECE_BYTES = 64 << 10;

/* Maximum number of levels of directories that GET /sizes and raftctl du distinguish. */
constexpr unsigned SIZES_DEPTH_MAX = 32;
/* Default and maximum number of directories that they report. */
constexpr unsigned SIZES_LIMIT_DEFAULT = 100;
constexpr unsigned SIZES_LIMIT_MAX = 1000;

/* Interval at which raftctl archive reports to each member. */
constexpr uint64_t ARCHIVE_REPORT_MS = 3000;
/* Interval at which it lists the members, to report to new ones. */
constexpr uint64_t ARCHIVE_MEMBERS_MS = 10000;
/* Size of the HOST:DIRECTORY in a report, with its NUL. raftctl shortens a longer one. */
constexpr unsigned ARCHIVE_LOCATION_MAX = 256;
/* Maximum number of archives that a member tracks. The reports of further ones are rejected,
 * unless one is silent, or the new archive is disproved. */
constexpr unsigned ARCHIVES_MAX = 8;

static_assert(JSON_LINE_BEGIN_BYTES <= JSON_LINE_SCANNED_BYTES, "the brace is looked for in bytes that have come");

#endif
