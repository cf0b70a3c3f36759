/* limits.h -- limits and tuning of raftd dev.
 *
 * The lesson is a web page that animates the cluster, and a viewer is a browser tab that shows it.
 * raftd dev sends each viewer an update for every event, such as an input to a member's Raft
 * core. */
#ifndef DEV_LIMITS_H
#define DEV_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "cmd/limits.h"

/* Number of members in a new cluster: a, b and c. */
constexpr unsigned DEV_MEMBERS_INITIAL = 3;
/* Maximum number of members. The user can add d and e. */
constexpr unsigned DEV_MEMBERS_MAX = 5;
/* Maximum time to wait for a member's response. A running member responds within 5 s. */
constexpr uint64_t DEV_CALL_MS = 7000;
/* Maximum time for a connection attempt that tests whether a port is open. */
constexpr uint64_t DEV_CONNECT_MS = 1000;
/* Interval at which raftd dev checks whether a starting member has opened its port. */
constexpr uint64_t DEV_LISTEN_POLL_MS = 10;
/* Maximum number of checks for a starting member's port. */
constexpr int DEV_LISTEN_POLLS_MAX = 1000;
/* Interval at which the members' logs are checked for new lines. */
constexpr uint64_t DEV_LOG_POLL_MS = 50;
/* Number of checks of the logs after which the help text is printed. The delay puts the text below
 * the members' startup messages. */
constexpr unsigned DEV_HELP_AFTER_POLLS = 30;
/* Maximum number of reports that raftd dev reads before it returns to relaying peer traffic. A
 * member sends a report for each input to its Raft core (net/dev_channel.h). */
constexpr unsigned DEV_REPORTS_AT_ONCE_MAX = 64;
/* Maximum bytes of a command from the prompt or the lesson, including the NUL. */
constexpr int DEV_LINE_MAX = 200;

/* Maximum number of connections between members. Further connections are closed. */
constexpr unsigned NETWORK_CONNECTIONS_MAX = 128;
/* Maximum bytes that are read from a connection between members at a time. */
constexpr size_t NETWORK_READ_BYTES = 64 << 10;
/* Maximum bytes that raftd dev queues for one direction of a connection between members. While the
 * queue is full, it stops reading from the sender. */
constexpr size_t NETWORK_QUEUE_BYTES = 8 << 20;

/* The lesson's port is the first member's client port plus this number. */
constexpr unsigned LESSON_PORT_OFFSET = 20000;
/* Maximum number of viewers. A browser allows only six connections to one port. */
constexpr unsigned LESSON_VIEWERS_MAX = 4;
/* Number of HTTP server threads for the viewers and their commands. */
#define LESSON_THREADS "16"
/* Maximum bytes of updates that may wait to be sent to one viewer. A viewer that falls further
 * behind must reconnect. */
constexpr size_t LESSON_BACKLOG_BYTES = 8 << 20;
/* Interval at which the new updates are sent to a viewer. */
constexpr uint64_t LESSON_SEND_MS = 40;
/* Number of entries at the end of a member's log whose terms an update contains. It must match
 * COLUMNS in lesson/logs.js. */
constexpr unsigned LESSON_LOG_ENTRIES = 12;
/* The latency of messages between members is the election timeout divided by this number, while the
 * lesson is open. Messages are then slow enough to see, and a round trip is still shorter than the
 * heartbeat interval. */
constexpr unsigned LESSON_LATENCY_PART = 8;
/* Delay before a peer notices a closed connection, as a multiple of the message latency. It equals
 * three election timeouts. Without it, the followers would notice a crashed leader at once, and the
 * lesson could not show the election timeout of the Raft paper. */
constexpr unsigned LESSON_CLOSE_LATENCIES = 3 * LESSON_LATENCY_PART;

static_assert(START_LEAD_MS < DEV_LISTEN_POLLS_MAX * DEV_LISTEN_POLL_MS, "the first member has time to elect itself");

#endif
