/* limits.h -- limits and tuning of raftd dev.
 *
 * The "lesson" is a web page that animates the cluster. A "viewer" is one open copy of that page. A
 * "step" is one event that is sent to the viewers, such as an input to a member's Raft core. */
#ifndef DEV_LIMITS_H
#define DEV_LIMITS_H

#include "cmd/limits.h"

#define DEV_MEMBERS_INITIAL  3    /* a, b and c */
#define DEV_MEMBERS_MAX      5    /* members d and e can be added */
#define DEV_CALL_MS          7000 /* timeout for a request to a member, which responds within 5 s */
#define DEV_CONNECT_MS       1000 /* timeout for testing whether a port is open */
#define DEV_LISTEN_POLL_MS   10   /* poll interval until a member listens */
#define DEV_LISTEN_POLLS_MAX 1000 /* maximum number of polls until a member listens */
#define DEV_TURN_MS          50   /* poll interval for the logs */
/* The number of log polls after which the help is printed, so that it follows the startup logs. */
#define DEV_HELP_TURN 30
/* The members' reports (net/dev_channel.h) that are read before their connections are served
 * again. */
#define DEV_PACKETS_A_TURN 64
#define DEV_LINE_MAX       200 /* bytes of a command */

#define NETWORK_CONNECTIONS_MAX 128         /* member connections; further ones are closed */
#define NETWORK_READ_BYTES      (64u << 10) /* bytes per read */
#define NETWORK_QUEUE_BYTES     (8u << 20)  /* per direction; a full queue blocks the sender */

#define LESSON_PORT_OFFSET   20000      /* added to the first client port */
#define LESSON_VIEWERS_MAX   4          /* open pages; a browser allows six connections to a port */
#define LESSON_THREADS       "16"       /* threads for the viewers and their commands */
#define LESSON_BACKLOG_BYTES (8u << 20) /* unsent steps at which a viewer must reconnect */
#define LESSON_SEND_MS       40         /* interval at which a viewer is sent the new steps */
/* A step shows the terms of this many of a member's last log entries. It must match COLUMNS in
 * lesson/logs.js. */
#define LESSON_LOG_ENTRIES 12
/* While the lesson is open, each message is delayed by the election timeout divided by this number.
 * Messages are then slow enough to see, and a round trip is still shorter than the heartbeat
 * interval. */
#define LESSON_LATENCY_PART 8
/* When a member's connection closes, its peer learns of that only after this many message delays,
 * which is three election timeouts. The lesson therefore shows elections that begin with a timeout,
 * as in the Raft paper. */
#define LESSON_CLOSE_LATENCIES (3 * LESSON_LATENCY_PART)

_Static_assert(START_LEAD_MS < DEV_LISTEN_POLLS_MAX * DEV_LISTEN_POLL_MS, "the first member has time to elect itself");

#endif
