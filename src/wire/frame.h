/* frame.h -- frames between members, and the handshake that opens each connection.
 *
 * A connection carries messages in one direction, from the connecting side (the sender) to the
 * other side (the receiver). The sender begins with HELLO. The receiver responds with WELCOME, or
 * sends REFUSED and closes the connection. After WELCOME, the sender sends messages. The receiver
 * may also send REFUSED later, if the sender has been removed from the cluster. The sender
 * therefore checks for REFUSED before each send.
 *
 * Frame (little-endian):
 *      0  u32  magic, "RFD1"
 *      4  u16  type (enum frame_type)
 *      6  u16  0
 *      8  u32  payload size, at most FRAME_PAYLOAD_MAX
 *     12  u32  0
 *     16  u64  checksum of bytes 0..15, seeded with the checksum of the payload
 *     24  payload
 *
 * If members share a secret, the connecting side begins with a CHALLENGE, and the other side
 * responds with its own CHALLENGE. From then on, a MAC of 16 bytes (net/secret.h) replaces the
 * checksum of each frame. The MAC covers bytes 0..15 and the payload. Only FRAME_UNAUTHENTICATED
 * never has a MAC. All frames after the WELCOME are inside TLS, and have a checksum again. */
#ifndef WIRE_FRAME_H
#define WIRE_FRAME_H

#include "base/address.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/text.h"
#include "raft/raft.h"
#include "wire/limits.h"
#include "wire/members.h"

#define FRAME_HEADER_SIZE     24
#define FRAME_FIELDS_SIZE     16 /* the part of the header that checksum or MAC cover */
#define FRAME_MAC_HEADER_SIZE 32 /* a header that ends with a MAC */

/* A release supports its own protocol version and that of the preceding release. */
#define PROTOCOL_VERSION_MIN 7
#define PROTOCOL_VERSION_MAX 8 /* each version adds one store format */

enum frame_type {
    FRAME_HELLO = 1,
    FRAME_WELCOME = 2,
    FRAME_REFUSED = 3,
    FRAME_MESSAGE = 4,
    FRAME_CHUNK = 5,         /* a chunk of a snapshot (snapshot_transfer.h) */
    FRAME_CHUNK_TAKEN = 6,   /* the response to a chunk */
    FRAME_HASH = 7,          /* the hash of the sender's store (integrity.h) */
    FRAME_HASH_MISMATCH = 8, /* the receiver's store differs from the majority's */
    FRAME_CHALLENGE = 9,     /* a nonce for proving the secret; precedes the HELLO */
    /* A refusal that is sent in place of WELCOME, always with the reason REFUSAL_SECRET. The frame
     * has no MAC, so a server can send it even if it does not know the secret. */
    FRAME_UNAUTHENTICATED = 10,
    FRAME_ABOUT = 11, /* the sender's software and settings; follows the WELCOME */
    /* A forwarded request or its response: any number of FRAME_FORWARD_PART, then FRAME_FORWARD
     * with the last piece. */
    FRAME_FORWARD_PART = 12,
    FRAME_FORWARD = 13,
    FRAME_SPACE = 14,  /* the sender's free space and clock (space_report.h) */
    FRAME_SURVEY = 15, /* asks for a report on the receiver's client activity (survey.h) */
    FRAME_SURVEY_RESPONSE = 16,
    /* A piece of a large entry (entry_pieces.h). Sent only from store format 6 on. */
    FRAME_ENTRY_PIECE = 17,
    FRAME_APPEND_OF_PIECES = 18,
    /* Describes the member that the sender expected at this address (struct expectation). It may be
     * sent in response to REFUSAL_CLUSTER. */
    FRAME_EXPECTATION = 19
};

struct frame_header {
    enum frame_type type;
    uint32_t size;
};

void frame_fields_encode(enum frame_type type, uint32_t payload_size, uint8_t out[FRAME_FIELDS_SIZE]);
void frame_header_encode(enum frame_type type, uint32_t payload_size, uint64_t payload_checksum,
                         uint8_t out[FRAME_HEADER_SIZE]);
/* Returns whether these four bytes can begin a frame. */
bool frame_has_magic(const uint8_t in[4]);
/* Decodes a frame header. Returns ERR_MALFORMED for a wrong magic number or type, a size over
 * `limit`, or reserved bytes that are not 0. frame_verify checks the checksum, which needs the
 * payload. */
enum err frame_header_decode(const uint8_t in[FRAME_HEADER_SIZE], uint32_t limit, struct frame_header *out);
/* Verifies the checksum of a frame. Returns 0 or ERR_CORRUPT. */
enum err frame_verify(const uint8_t header[FRAME_HEADER_SIZE], struct view payload);

/* Moves *more to the end of `queue`. A queue holds the forwarded requests and responses that are
 * waiting at one end of a connection. Returns false, and discards *more, if the queue would exceed
 * FRAME_QUEUE_MAX. */
bool frame_queue(struct bytes *queue, struct bytes *more);

struct hello {
    uint16_t version_min, version_max;
    uint64_t cluster;        /* the sender's cluster; 0: it has none yet */
    raft_id from, to;        /* to: the expected id of the other side */
    raft_index config_index; /* the index of the sender's committed configuration */
    char name[MEMBER_NAME_MAX];
    char client[ADDRESS_MAX]; /* the addresses that the sender was started with */
    char peer[ADDRESS_MAX];
    enum profile profile; /* the sender's client API */
};
void hello_encode(const struct hello *in, struct bytes *out);
enum err hello_decode(struct view in, struct hello *out); /* returns 0 or ERR_MALFORMED */

struct welcome {
    uint16_t version; /* the highest protocol version that both sides support */
    raft_id id;
    /* The leader's id, so that the connecting side can find the leader. If no leader is known, it
     * is the id of some voter instead, or 0. */
    raft_id leader;
    char leader_peer[ADDRESS_MAX]; /* that member's peer address, or "" */
};
void welcome_encode(const struct welcome *in, struct bytes *out);
enum err welcome_decode(struct view in, struct welcome *out);

/* The options -history-time, -history-size and -max-db-size, which should be equal on all
 * members. */
enum about_option { ABOUT_HISTORY_MS, ABOUT_HISTORY_SIZE, ABOUT_MAX_DB_SIZE, ABOUT_OPTIONS };

/* The information that a member sends to others about itself. Later versions may append fields, so
 * the decoder ignores trailing bytes. */
struct about {
    char version[32];      /* the version of raftd; "": unknown */
    uint16_t store_format; /* the newest store format that the member can read */
    bool tls;              /* true if the member's client port accepts only TLS */
    /* A hash of the options that determine which clients the member admits (auth/users.h), or all
     * zeros if it admits every client. */
    uint8_t users[32];
    uint64_t options[ABOUT_OPTIONS];
    bool keeps_peer;                      /* its hello must not replace its peer address */
    char full_name[MEMBER_FULL_NAME_MAX]; /* etcd's --name if that was shortened, or "" */
    uint8_t leader_priority;
    /* True if the receiver leads with a lower priority, and the sender is ready. */
    bool wants_to_lead;
    /* The term for which an operator has chosen the receiver as the leader, or 0. */
    raft_term chosen_term;
    /* The last term that the sender has ended by a planned transfer, or 0. It is set only if the
     * receiver has a lower priority. */
    raft_term resigned_term;
    /* The voters to which the sender cannot connect. Any item may be 0, for none. */
    raft_id unreachable[RAFT_MEMBERS_MAX];
    uint64_t quotas; /* quota_list_checksum of -max-prefix-size */
    /* The revision up to which the sender has erased old values, and whether it cannot continue
     * (server/state/erasure.h). Release 0.9.0 sends neither. */
    raft_index erased;
    bool is_erasure_blocked;
};
void about_encode(const struct about *in, struct bytes *out);
enum err about_decode(struct view in, struct about *out);

enum refusal_reason {
    REFUSAL_VERSION = 1, /* the two sides have no protocol version in common */
    REFUSAL_CLUSTER,     /* the sender belongs to another cluster */
    /* The sender is not in the refusing member's configuration, whose index is
     * refusal.config_index. If the sender's own configuration is older than that, the sender has
     * been removed. */
    REFUSAL_NOT_A_MEMBER,
    REFUSAL_WRONG_ID,  /* the member at this address has another id */
    REFUSAL_NOT_READY, /* the receiver is joining or stopping: try again later */
    REFUSAL_DUPLICATE, /* a second process uses the same member id at another address */
    REFUSAL_SECRET,    /* the secrets differ, only one side has one, or peer TLS failed */
    REFUSAL_OLD_COPY   /* the sender has lost entries that it had acknowledged */
};
struct refusal {
    enum refusal_reason reason;
    raft_index config_index;
    char text[200]; /* an explanation, which the refused server logs */
};
void refusal_encode(const struct refusal *in, struct bytes *out);
enum err refusal_decode(struct view in, struct refusal *out);

/* A leader or candidate sends this when it connects to a member's address and finds a server of
 * another cluster there. It describes the member that was expected. The other server uses it to
 * decide whether to stop serving clients (server/state/split_brain.h). */
struct expectation {
    char name[MEMBER_NAME_MAX]; /* "" if the sender expected no member */
    char client[ADDRESS_MAX];   /* "": the member was added, but has not started */
    uint64_t created_ns;        /* when the member was added: ns since 1970 */
    bool is_from_leader;
    char peer[ADDRESS_MAX]; /* the member's peer address */
    uint32_t cluster_token; /* a checksum of the sender's --initial-cluster-token, or 0 */
};
void expectation_encode(const struct expectation *in, struct bytes *out);
enum err expectation_decode(struct view in, struct expectation *out);

#endif
