/* limits.h -- limits and tuning of access control: users, passwords and rate limits. */
#ifndef AUTH_LIMITS_H
#define AUTH_LIMITS_H

#include "net/limits.h"
#include "wire/limits.h"

/* ---- users ---- */

/* Maximum size of the users file. */
#define USERS_FILE_MAX_MIB   4
#define USERS_FILE_MAX_BYTES (USERS_FILE_MAX_MIB << 20)
/* Maximum permissions in the users file, for all users together. */
#define USERS_PERMISSIONS_MAX 10000
/* Maximum size of a token user's name, including the NUL. This size affects the hash of the users
 * file, which members compare. */
#define USER_NAME_SIZE 64
/* Bytes of Basic credentials (the base64 of "NAME:SECRET") that are decoded. Further bytes could
 * only belong to the part of a long password that bcrypt ignores. */
#define USERS_BASIC_MAX_BYTES 384
/* Bytes of a key that a permission error quotes. The limit leaves space for the rest of the
 * message. */
#define USERS_KEY_QUOTED_MAX 100u
/* Maximum number of permitted key ranges that a permission error lists. */
#define USERS_RANGES_LISTED_MAX 20u

_Static_assert(USER_NAME_SIZE <= CERTIFICATE_NAME_SIZE, "a user's name has space where a certificate's has");
_Static_assert(USER_NAME_SIZE - 1 <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");
_Static_assert(AUTH_NAME_MAX < CERTIFICATE_NAME_SIZE, "so has the name of a user of the store");

/* ---- passwords ---- */

/* Longest password; bcrypt ignores further bytes. raftd does not let a longer password be set,
 * although etcd 3.4 did. */
#define PASSWORD_MAX_BYTES 72
/* Largest Authenticate request. A larger request fails immediately. */
#define LOGIN_REQUEST_MAX_BYTES 8192
/* bcrypt cost (log2 of the rounds), as in etcd: about 60 ms. */
#define PASSWORD_COST 10
/* Maximum bcrypt threads. Below this limit, bcrypt gets half of the CPUs. */
#define PASSWORD_THREADS_MAX 4
/* Queued password checks, in total and per address. Further checks are rejected as busy, except for
 * the first check from an address. */
#define PASSWORDS_WAITING_MAX       8192
#define PASSWORDS_WAITING_OF_IP_MAX 1024
/* The longest wait for a bcrypt thread. A thread checks about 2000 passwords in that time. */
#define PASSWORD_WAIT_MS 120000
/* The longest time for which a login is delayed because of earlier failures (login_cache.h). */
#define PASSWORD_THROTTLED_MS 10000

_Static_assert((AUTH_NAME_MAX + 1 + PASSWORD_MAX_BYTES + 2) / 3 * 4 <= USERS_BASIC_MAX_BYTES,
               "Basic has space for any name and password");
_Static_assert(USERS_BASIC_MAX_BYTES % 4 == 0, "longer credentials are cut between two groups of base64");

/* ---- the login cache ---- */

/* Size of the password cache: rows, and entries per row. */
#define LOGIN_CACHE_ROWS 2048u
#define LOGIN_CACHE_WAYS 8u
/* Capacity of a leaky bucket of login failures, and the interval at which one failure drains. */
#define LOGIN_FAILURES_BURST 10u
#define LOGIN_FAILURE_MS     1000u
/* Numbers of leaky buckets for login failures. Each combination of user name and client address is
 * hashed to one of LOGIN_ADDRESS_BUCKETS. One address reaches at most LOGIN_BUCKETS_OF_ADDRESS of
 * them, so it cannot fill those of all other clients. Each name alone is also hashed to one of
 * LOGIN_NAME_BUCKETS. */
#define LOGIN_ADDRESS_BUCKETS    32768u
#define LOGIN_BUCKETS_OF_ADDRESS 64u
#define LOGIN_NAME_BUCKETS       4096u

/* ---- inactive users ---- */

/* Maximum number of user names that the message of users_lockout lists. So many fit even at their
 * maximum length. Any further users are only counted. */
#define LOCKOUT_NAMES_MAX 3u

/* ---- inquiries: a member catches up before it rejects a client ---- */

/* Minimum interval between the round trips that inquiries make to the leader. Unauthenticated
 * clients thus cost the leader at most 200 round trips per second. */
#define INQUIRY_PAUSE_US 5000
/* Timeout of an inquiry. The member then decides from its local state. */
#define INQUIRY_WAIT_MS 2000

/* ---- rate limits ---- */

/* A meter records one user's consumption, and is idle if the user has no watches and no recent
 * requests. A sweep frees the idle meters. If the last sweep left N meters, the next one runs when
 * there are 2 * N + THROTTLE_IDLE_METERS. */
#define THROTTLE_IDLE_METERS 256u
/* A request that releases a lock or lease may exceed a rate limit (throttle.h). To allow for
 * retries, the same release is admitted this many times within the given time. */
#define THROTTLE_RELEASE_TRIES 4u
#define THROTTLE_RELEASE_MS    1000
/* Number of recent releases that are remembered in order to enforce THROTTLE_RELEASE_TRIES. */
#define THROTTLE_RECENT_RELEASES 1024u
/* Retry-After for a rejected watch. It is a constant, because nothing predicts when another watch
 * will end. */
#define THROTTLE_WATCH_RETRY_S 1

#endif
