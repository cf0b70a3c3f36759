/* limits.h -- limits and tuning of access control: users, passwords and rate limits. */
#ifndef AUTH_LIMITS_H
#define AUTH_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "net/limits.h"
#include "wire/limits.h"

/* ---- users ---- */

/* Maximum size of the users file (-users), in MiB and in bytes. */
constexpr unsigned USERS_FILE_MAX_MIB = 4;
constexpr int USERS_FILE_MAX_BYTES = USERS_FILE_MAX_MIB << 20;
/* Maximum number of permissions in the users file, for all users together. */
constexpr unsigned USERS_PERMISSIONS_MAX = 10000;
/* Maximum size of the name of a user that has a token in the users file, in bytes, including the
 * NUL. Changing this size would change the hash of the users file, which members compare. */
constexpr size_t USER_NAME_SIZE = 64;
/* Maximum number of bytes of Basic credentials (the base64 of "NAME:SECRET") that are decoded.
 * Further bytes could only belong to the part of a long password that bcrypt ignores. */
constexpr size_t USERS_BASIC_MAX_BYTES = 384;
/* Maximum number of bytes of a key that a permission error quotes. The limit leaves space for the
 * rest of the message. */
constexpr unsigned USERS_KEY_QUOTED_MAX = 100;
/* Maximum number of permitted key ranges that a permission error lists. */
constexpr unsigned USERS_RANGES_LISTED_MAX = 20;

static_assert(USER_NAME_SIZE <= CERTIFICATE_NAME_SIZE, "a user's name has space where a certificate's has");
static_assert(USER_NAME_SIZE - 1 <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");
static_assert(AUTH_NAME_MAX < CERTIFICATE_NAME_SIZE, "so has the name of a user of the store");

/* ---- passwords ---- */

/* Maximum size of a password, in bytes; bcrypt ignores further bytes. raftd does not let a longer
 * password be set, although etcd 3.4 did. */
constexpr int PASSWORD_MAX_BYTES = 72;
/* Maximum size of an Authenticate request of the etcd API, in bytes. A larger request fails
 * immediately. */
constexpr size_t LOGIN_REQUEST_MAX_BYTES = 8192;
/* The bcrypt cost of new password hashes (log2 of the number of rounds), as in etcd. One hash takes
 * about 60 ms. */
constexpr unsigned PASSWORD_COST = 10;
/* Maximum number of threads that run bcrypt. Up to this limit, there is one thread for every two
 * CPUs. */
constexpr unsigned PASSWORD_THREADS_MAX = 4;
/* Maximum number of password checks that wait for a bcrypt thread. Further checks are rejected as
 * busy, except for the first check from a client address. */
constexpr unsigned PASSWORDS_WAITING_MAX = 8192;
/* Maximum number of waiting password checks from one client address. Further checks are rejected as
 * busy. */
constexpr unsigned PASSWORDS_WAITING_OF_IP_MAX = 1024;
/* Maximum time for which a password check waits for a bcrypt thread. A thread checks about 2000
 * passwords in that time. */
constexpr uint64_t PASSWORD_WAIT_MS = 120000;
/* Maximum time for which a login is delayed because of earlier failures (login_cache.h). */
constexpr uint64_t PASSWORD_THROTTLED_MS = 10000;

static_assert((AUTH_NAME_MAX + 1 + PASSWORD_MAX_BYTES + 2) / 3 * 4 <= USERS_BASIC_MAX_BYTES,
              "Basic has space for any name and password");
static_assert(USERS_BASIC_MAX_BYTES % 4 == 0, "longer credentials are cut between two groups of base64");

/* ---- timed tokens ---- */

/* Lifetime of a login on a member that is not started as etcd: a working day in the console. Use
 * does not extend it. Afterwards the client must log in again. */
constexpr uint64_t LOGIN_LIFETIME_MS = UINT64_C(12) * 3600 * 1000;

/* Number of rows in the table of recently used tokens, and of tokens in each row. A token that is
 * evicted from a full row loses its extension, so its client may have to log in again. */
constexpr unsigned TOKEN_USES_ROWS = 4096;
constexpr unsigned TOKEN_USES_WAYS = 8;

/* Maximum time by which a burst of logins extends their deadlines, to make them differ. Beyond it,
 * two logins of a user may get the same token, and a sign-out then ends both. */
constexpr uint64_t LOGIN_TIME_LEAD_MS = 100;

/* ---- tokens with a lifetime ---- */

/* If the cluster's time moves back by at most this much, as after a delayed report or a change of
 * the leader, the time for tokens stands still instead, so that no expired token works again. A
 * larger step corrects a wrong clock, and is followed. */
constexpr uint64_t TOKEN_TIME_SETBACK_MS = 30000;
/* Minimum TTL of a token whose end raises a warning. Shorter ones are meant for single jobs. */
constexpr uint64_t TOKEN_WARNING_TTL_MIN_MS = UINT64_C(2) * 24 * 3600 * 1000;
/* The warning lasts for the last of this many parts of the TTL, but at most for the given time. */
constexpr unsigned TOKEN_WARNING_PARTS = 4;
constexpr uint64_t TOKEN_WARNING_MAX_MS = UINT64_C(14) * 24 * 3600 * 1000;

/* ---- the login cache ---- */

/* Number of rows (hash buckets) in the cache of verified passwords. */
constexpr unsigned LOGIN_CACHE_ROWS = 2048;
/* Number of cached passwords in each row. */
constexpr unsigned LOGIN_CACHE_WAYS = 8;
/* Capacity of each leaky bucket that counts failed logins. A login is throttled while its bucket is
 * full. */
constexpr unsigned LOGIN_FAILURES_BURST = 10;
/* Interval at which one failure drains from a bucket. */
constexpr uint64_t LOGIN_FAILURE_MS = 1000;
/* Number of leaky buckets that count failed logins by the combination of user name and client
 * address. Each combination is hashed to one bucket. */
constexpr unsigned LOGIN_ADDRESS_BUCKETS = 32768;
/* Maximum number of the LOGIN_ADDRESS_BUCKETS to which the logins from one address are hashed. One
 * address therefore cannot fill the buckets of all other clients. */
constexpr unsigned LOGIN_BUCKETS_OF_ADDRESS = 64;
/* Number of leaky buckets that count failed logins by user name alone. Each name is hashed to one
 * bucket. */
constexpr unsigned LOGIN_NAME_BUCKETS = 4096;

/* ---- inactive users ---- */

/* Maximum number of names in the warning about inactive users (users_lockout). These users were
 * imported from an etcd without authentication, and cannot log in at first. This many names fit in
 * the warning even at their maximum length. Any further users are only counted. */
constexpr unsigned LOCKOUT_NAMES_MAX = 3;

/* ---- inquiries: a member catches up before it rejects a client ---- */

/* Minimum interval between the round trips that inquiries make to the leader. Unauthenticated
 * clients thus cost the leader at most 200 round trips per second. */
constexpr uint64_t INQUIRY_PAUSE_US = 5000;
/* Maximum time for which an inquiry waits for the leader. The member then decides from the users
 * that it already knows. */
constexpr uint64_t INQUIRY_WAIT_MS = 2000;

/* ---- rate limits ---- */

/* A "meter" records one user's consumption, and is idle if the user has no watches and no recent
 * requests. Idle meters are freed in sweeps. A sweep runs when the number of meters reaches twice
 * the number that the last sweep left, plus THROTTLE_IDLE_METERS. */
constexpr unsigned THROTTLE_IDLE_METERS = 256;
/* A request that releases a lock or lease may exceed a rate limit (throttle.h). To allow for
 * retries, the same release is admitted up to this many times within THROTTLE_RELEASE_MS. */
constexpr unsigned THROTTLE_RELEASE_TRIES = 4;
/* Period within which repetitions of the same release are counted. */
constexpr uint64_t THROTTLE_RELEASE_MS = 1000;
/* Number of recent releases that are remembered in order to enforce THROTTLE_RELEASE_TRIES. */
constexpr unsigned THROTTLE_RECENT_RELEASES = 1024;
/* The value of the Retry-After header, in seconds, when a user has too many watches. It is a
 * constant, because nothing predicts when one of the user's watches will end. */
constexpr uint64_t THROTTLE_WATCH_RETRY_S = 1;

#endif
