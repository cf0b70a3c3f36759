/* limits.h -- the sizes of keys, entries and frames, and the limits of their readers.
 *
 * Decoders refuse an entry, a frame or a file that exceeds the limits of the first four sections.
 * So a change of these needs a new format or protocol version. */
#ifndef WIRE_LIMITS_H
#define WIRE_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "raft/limits.h"

/* ---- keys and commands ---- */

/* Bytes of a client's key. Vault makes 528 of a path of seven parts, and Kubernetes 581 of a custom
 * resource. */
#define COMMAND_KEY_MAX 4096
/* Bytes: room for any key, and any bound of a range. */
#define RECORD_KEY_MAX (COMMAND_KEY_MAX + 1)
/* The longest time to live, as in etcd. */
#define RECORD_TTL_MAX_MS UINT64_C(9000000000000)
/* Bytes of a user, and of a client, in the history. */
#define ORIGIN_TEXT_MAX 255u
/* Of one undo, or one search of the history. Kubernetes has one for each kind of resource. */
#define HISTORY_PREFIXES_MAX 1024u
/* Bytes of the list of rows in an undo. A row without a neighbour in it takes 3 to 5. */
#define UNDO_RUNS_MAX_BYTES (48u << 20)
/* Steps of one transaction, and of one before FORMAT_LEAPS. */
#define TXN_STEPS_MAX     (1u << 20)
#define TXN_OLD_STEPS_MAX 16384u
/* Of an encoded step, besides key, end and value. A long skip has 2 more. */
#define TXN_STEP_BYTES 35u

_Static_assert(COMMAND_KEY_MAX < 1 << 14, "a command has two flags above the size of its key");

/* ---- users and roles ---- */

/* Bytes of the name of a user or role. Kamaji joins two names of Kubernetes, of 63 bytes each. */
#define AUTH_NAME_MAX 200u
/* Bytes of the hash of a password; one of bcrypt has 60. */
#define AUTH_PASSWORD_HASH_MAX 128u
/* Of the roles, and of the permissions, of one record, which each change writes anew: some 5000. */
#define AUTH_LIST_MAX_BYTES (256u << 10)
/* Of all users, roles and limits, which each member also has in memory: some 100 000 users with a
 * role each. Each record counts so many bytes more than its key and value. */
#define AUTH_STATE_MAX_BYTES (64u << 20)
#define AUTH_RECORD_OVERHEAD 96u
/* A new password or token is never refused, and may more than double the smallest user. */
#define AUTH_STATE_BOUND_BYTES (3 * (uint64_t)AUTH_STATE_MAX_BYTES)

_Static_assert(AUTH_NAME_MAX <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");

/* ---- entries ---- */

/* Bytes of an entry without its header. */
#define ENTRY_PAYLOAD_MAX (64u << 20)
/* Bytes of all records of one command. */
#define COMMAND_PART_MAX (ENTRY_PAYLOAD_MAX - (64u << 10))
/* Indexes and terms are below this, so additions cannot overflow. */
#define ENTRY_POSITION_LIMIT (UINT64_C(1) << 62)

_Static_assert(OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < COMMAND_PART_MAX,
               "the largest key and value fit into a command");
_Static_assert(UNDO_RUNS_MAX_BYTES + HISTORY_PREFIXES_MAX * (4 + COMMAND_KEY_MAX) < COMMAND_PART_MAX,
               "the largest undo fits into an entry");
_Static_assert(ENTRY_POSITION_LIMIT <= RAFT_INDEX_MAX, "the core takes every index that decodes");

#define MEMBER_NAME_MAX  64    /* bytes, with the NUL; letters, digits, "-", "_" and "." */
#define MEMBERS_GONE_MAX 16    /* removed members that a configuration remembers */
#define MEMBERS_SIZE_MAX 16384 /* bytes of an encoded list; members.c asserts that they suffice */

_Static_assert(MEMBERS_SIZE_MAX <= ENTRY_PAYLOAD_MAX, "a configuration fits into an entry");

/* ---- frames between members, and recordings ---- */

/* Bytes: the largest entry and the fixed part of its message. */
#define FRAME_PAYLOAD_MAX (ENTRY_PAYLOAD_MAX + (2u << 20))
/* Bytes of a frame before the handshake: unknown peers cannot cause large allocations. */
#define FRAME_GREETING_MAX 4096
/* Of a snapshot file, in one frame. */
#define SNAPSHOT_CHUNK_BYTES_MAX (256u << 10)
/* Of one member's report of its activity. */
#define SURVEY_REPLY_MAX_BYTES (1u << 20)
/* Bytes of a block of a recording: the largest state and the largest input after it
 * (recording.c). */
#define RECORDING_BLOCK_MAX (384u << 10)

/* ---- what a member accepts for a proposal ---- */

/* The shortest time to live that a client may ask for. */
#define RECORD_TTL_MIN_MS 1000
/* No server reaches such an index, term or revision, so a backup with one is refused. */
#define RESTORED_POSITION_LIMIT (ENTRY_POSITION_LIMIT / 2)
/* The page size for the cost of an entry, until the leader's store corrects it (cost.h). */
#define COST_PAGE_BYTES 4096u

/* ---- memory ---- */

/* Bytes of forwarded messages that wait at one end of a link. The buffers for such a queue have no
 * lower limit. */
#define FRAME_QUEUE_MAX (256u << 20)
/* Bytes of the records that one transaction reads. */
#define TXN_OUTPUT_MAX (256u << 20)
/* A result tells of so many neighbouring comparisons whether they held. */
#define COMMAND_COMPARES_TOLD 128u

_Static_assert(OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < TXN_OUTPUT_MAX, "a transaction can read the largest record");
_Static_assert(COMMAND_COMPARES_TOLD % 64 == 0, "a result has a bit for each comparison in words of 64");

/* Of one list of changes: enough for the deletion of 300 000 keys. */
#define CHANGES_BYTES_MAX (32u << 20)
/* Bytes of the outputs of its transactions, which are copied under the lock. */
#define CHANGES_OUTPUTS_MAX (64u << 20)
/* Bytes of the users and roles that they have changed. Beyond it the applier reads all anew. */
#define CHANGES_AUTH_MAX (8u << 20)
/* Passes over a whole list before it gets an index by key; they cost about as much as that. */
#define CHANGES_PASSES_UNINDEXED 4u
/* Changes in one run of that index: sorting so many takes a few milliseconds. */
#define CHANGES_INDEX_RUN 16384u

/* ---- lines of JSON ---- */

/* Bytes that one byte of a key or value may take: \u00xx. */
#define JSON_ESCAPED_MAX 6
/* Of a pair without its value: the key, and all else. */
#define JSON_PAIR_REST_BYTES (JSON_ESCAPED_MAX * COMMAND_KEY_MAX + 4096)
/* Of a line of a backup, and of its first line. */
#define JSON_LINE_MAX_BYTES        (256u << 20)
#define JSON_LINE_HEADER_MAX_BYTES (1u << 20)
/* Of consecutive empty lines, which count towards no other limit. */
#define JSON_EMPTY_LINES_MAX_BYTES (1u << 20)
/* Arrays and objects within each other, in a field that is ignored. */
#define JSON_LINE_DEPTH_MAX 64

_Static_assert(JSON_LINE_MAX_BYTES >= JSON_ESCAPED_MAX * OPTIONS_VALUE_SIZE_MAX + JSON_PAIR_REST_BYTES,
               "a line holds the largest value, with each byte escaped");

/* After so many bytes of a line the reader asks whether it can be valid, so that a file without a
 * newline is not buffered whole. It looks for the opening brace in the first few. */
#define JSON_LINE_SCANNED_BYTES (64u << 10)
#define JSON_LINE_BEGIN_BYTES   64
/* Of a document, which are searched for the mark of another program. */
#define JSON_LINE_SNIFFED_BYTES 4096
/* Bytes of an unknown name that an error repeats. */
#define QUOTED_NAME_MAX 40
/* Received at once. */
#define READER_PIECE_BYTES (64u << 10)

_Static_assert(JSON_LINE_BEGIN_BYTES <= JSON_LINE_SCANNED_BYTES, "the brace is looked for in bytes that have come");

#endif
