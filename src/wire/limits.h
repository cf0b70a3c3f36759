/* limits.h -- the sizes of keys, entries and frames, and the limits of their readers.
 *
 * Decoders reject an entry, frame or file that exceeds the limits in the first four sections.
 * Changing these limits therefore requires a new format or protocol version. */
#ifndef WIRE_LIMITS_H
#define WIRE_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "raft/limits.h"

/* ---- keys and commands ---- */

/* Bytes of a client's key. For comparison, Vault has keys of 528 bytes for a path of seven parts,
 * and Kubernetes has keys of 581 bytes for a custom resource. */
#define COMMAND_KEY_MAX 4096
/* Bytes of a buffer that can hold any key, or the end of any key range. */
#define RECORD_KEY_MAX (COMMAND_KEY_MAX + 1)
/* The longest TTL, as in etcd. */
#define RECORD_TTL_MAX_MS UINT64_C(9000000000000)
/* Maximum bytes of a user name, and of a client address, in the history. */
#define ORIGIN_TEXT_MAX 255u
/* Prefixes per undo or history search. Kubernetes has a prefix for each kind of resource. */
#define HISTORY_PREFIXES_MAX 1024u
/* Bytes of the list of history rows in an undo command (row_runs.h). A row that is not adjacent to
 * the previous one takes 3 to 5 bytes. */
#define UNDO_RUNS_MAX_BYTES (48u << 20)
/* Steps per transaction: the current limit, and the limit before FORMAT_USERS. */
#define TXN_STEPS_MAX     (1u << 20)
#define TXN_OLD_STEPS_MAX 16384u
/* Size of an encoded transaction step, excluding key, end and value. A step whose `skip` needs 32
 * bits takes 2 more bytes. */
#define TXN_STEP_BYTES 35u

_Static_assert(COMMAND_KEY_MAX < 1 << 14, "a command has two flags above the size of its key");

/* ---- users and roles ---- */

/* Bytes of a user or role name. Kamaji, a manager of Kubernetes control planes, forms such names by
 * joining two names of up to 63 bytes each. */
#define AUTH_NAME_MAX 200u
/* Bytes of a password hash. A bcrypt hash has 60. */
#define AUTH_PASSWORD_HASH_MAX 128u
/* Size of the role list, or permission list, of one record: about 5000 items. Each change rewrites
 * the record. */
#define AUTH_LIST_MAX_BYTES (256u << 10)
/* Total size of users, roles and rate limits, which each member also holds in memory: about 100 000
 * users with a role each. Each record counts as its key and value plus the overhead. */
#define AUTH_STATE_MAX_BYTES (64u << 20)
#define AUTH_RECORD_OVERHEAD 96u
/* Hard bound on the total size of users, roles and rate limits. The size can exceed
 * AUTH_STATE_MAX_BYTES, because setting a password or token is never rejected for its size. Doing
 * so can make a small user record more than twice as large. */
#define AUTH_STATE_BOUND_BYTES (3 * (uint64_t)AUTH_STATE_MAX_BYTES)

_Static_assert(AUTH_NAME_MAX <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");

/* ---- entries ---- */

/* Bytes of an entry without its header. */
#define ENTRY_PAYLOAD_MAX (64u << 20)
/* Bytes of all records of one command. */
#define COMMAND_PART_MAX (ENTRY_PAYLOAD_MAX - (64u << 10))
/* Upper bound of indexes and terms, so that additions cannot overflow. */
#define ENTRY_POSITION_LIMIT (UINT64_C(1) << 62)

_Static_assert(OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < COMMAND_PART_MAX,
               "the largest key and value fit into a command");
_Static_assert(UNDO_RUNS_MAX_BYTES + HISTORY_PREFIXES_MAX * (4 + COMMAND_KEY_MAX) < COMMAND_PART_MAX,
               "the largest undo fits into an entry");
_Static_assert(ENTRY_POSITION_LIMIT <= RAFT_INDEX_MAX, "the core takes every index that decodes");

#define MEMBER_NAME_MAX     64 /* bytes, with the NUL; letters, digits, "-", "_" and "." */
#define MEMBERS_REMOVED_MAX 16 /* removed members that a configuration remembers */
/* Bytes of an encoded configuration (members.h); members.c asserts that this suffices. */
#define MEMBERS_SIZE_MAX 16384

_Static_assert(MEMBERS_SIZE_MAX <= ENTRY_PAYLOAD_MAX, "a configuration fits into an entry");

/* ---- frames between members, and recordings ---- */

/* Bytes of a frame's payload: the largest entry and the fixed part of its message. */
#define FRAME_PAYLOAD_MAX (ENTRY_PAYLOAD_MAX + (2u << 20))
/* Bytes of a frame before the handshake: unknown peers cannot cause large allocations. */
#define FRAME_GREETING_MAX 4096
/* Snapshot file bytes per frame. */
#define SNAPSHOT_CHUNK_BYTES_MAX (256u << 10)
/* Maximum size of one member's activity report. */
#define SURVEY_RESPONSE_MAX_BYTES (1u << 20)
/* Bytes of one block in a recording of the Raft core's inputs (recording.h). A block can hold the
 * core's largest state, followed by the largest input. */
#define RECORDING_BLOCK_MAX (384u << 10)

/* ---- limits on proposals ---- */

/* The shortest TTL that a client may request. */
#define RECORD_TTL_MIN_MS 1000
/* A backup is rejected if its index, term or revision reaches this limit. No real server gets that
 * far. */
#define RESTORED_POSITION_LIMIT (ENTRY_POSITION_LIMIT / 2)
/* The page size that is assumed when an entry's disk space is first estimated (cost.h). The leader
 * later corrects the estimate with its store's real page size. */
#define COST_PAGE_BYTES 4096u

/* ---- memory ---- */

/* Bytes of forwarded messages queued at one end of a link. The buffers for such a queue must not
 * have a smaller limit. */
#define FRAME_QUEUE_MAX (256u << 20)
/* Bytes of the records that one transaction reads. */
#define TXN_OUTPUT_MAX (256u << 20)
/* Number of consecutive comparisons whose outcomes a transaction's result reports (struct
 * command_failures). */
#define COMMAND_COMPARES_REPORTED 128u

_Static_assert(OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < TXN_OUTPUT_MAX, "a transaction can read the largest record");
_Static_assert(COMMAND_COMPARES_REPORTED % 64 == 0, "a result has a bit for each comparison in words of 64");

/* Maximum size of a change list: enough for the deletion of 300 000 keys. */
#define CHANGES_BYTES_MAX (32u << 20)
/* Bytes of the records that a transaction in the log may read. A longer output is dropped. */
#define TXN_WRITE_OUTPUT_MAX (64u << 20)
/* The applier ends a batch early once its transactions have read this many bytes, because those
 * bytes are copied while the mutex is held. */
#define CHANGES_OUTPUTS_FULL (4u << 20)
/* Bytes of the changed users and roles in a change list. Beyond this limit the applier reloads all
 * users and roles. */
#define CHANGES_AUTH_MAX (8u << 20)
/* A change list is indexed by key once readers have scanned it this many times without finding
 * their keys. By then the scans have cost about as much as building the index. */
#define CHANGES_PASSES_UNINDEXED 4u
/* Changes that are sorted and added to that index at a time, which takes a few milliseconds. */
#define CHANGES_INDEX_RUN 16384u

/* ---- JSON Lines ---- */

/* Maximum size of one escaped byte of a key or value: \u00xx. */
#define JSON_ESCAPED_MAX 6
/* Maximum size of a key's line without its value: the key and all other fields. */
#define JSON_PAIR_REST_BYTES (JSON_ESCAPED_MAX * COMMAND_KEY_MAX + 4096)
/* Maximum length of a backup line, and of a backup's first line. */
#define JSON_LINE_MAX_BYTES        (256u << 20)
#define JSON_LINE_HEADER_MAX_BYTES (1u << 20)
/* Maximum bytes of consecutive empty lines. No other limit applies to such lines. */
#define JSON_EMPTY_LINES_MAX_BYTES (1u << 20)
/* Nesting depth of arrays and objects in an ignored field. */
#define JSON_LINE_DEPTH_MAX 64

_Static_assert(JSON_LINE_MAX_BYTES >= JSON_ESCAPED_MAX * OPTIONS_VALUE_SIZE_MAX + JSON_PAIR_REST_BYTES,
               "a line holds the largest value, with each byte escaped");

/* When a line reaches JSON_LINE_SCANNED_BYTES, the reader tests whether the line can still become
 * valid JSON, so that a file without a newline is not buffered whole. It searches the first
 * JSON_LINE_BEGIN_BYTES for the opening brace. */
#define JSON_LINE_SCANNED_BYTES (64u << 10)
#define JSON_LINE_BEGIN_BYTES   64
/* Bytes at the start of a rejected file that are examined to recognize another program's format. */
#define JSON_LINE_SNIFFED_BYTES 4096
/* Bytes of an unknown name that an error quotes. */
#define QUOTED_NAME_MAX 40
/* Bytes that a reader (reader.h) requests from its source at a time. */
#define READER_PIECE_BYTES (64u << 10)

_Static_assert(JSON_LINE_BEGIN_BYTES <= JSON_LINE_SCANNED_BYTES, "the brace is looked for in bytes that have come");

#endif
