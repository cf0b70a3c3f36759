/* limits.h -- limits and tunings of access control: users, passwords and rate limits. */
#ifndef AUTH_LIMITS_H
#define AUTH_LIMITS_H

#include "net/limits.h"
#include "wire/limits.h"

/* ---- users ---- */

/* Of the file of -users. */
#define USERS_FILE_MAX_MIB   4
#define USERS_FILE_MAX_BYTES (USERS_FILE_MAX_MIB << 20)
/* Of all users together. */
#define USERS_RIGHTS_MAX 10000
/* Bytes of the name of a user with a token, with a NUL. The hash of the file depends on it, and
 * members compare that. */
#define USER_NAME_SIZE 64
/* The base64 of "NAME:SECRET" is read up to this length; bcrypt would ignore the rest. */
#define USERS_BASIC_MAX_BYTES 384
/* Bytes of a key in an explanation, so that its end is not cut off. */
#define USERS_KEY_SHOWN_MAX 100u
/* Of the ranges that an explanation names as allowed. */
#define USERS_RANGES_SHOWN_MAX 20u

_Static_assert(USER_NAME_SIZE <= CERTIFICATE_NAME_SIZE, "a user's name has room where a certificate's has");
_Static_assert(USER_NAME_SIZE - 1 <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");
_Static_assert(AUTH_NAME_MAX < CERTIFICATE_NAME_SIZE, "so has the name of a user of the store");

/* ---- passwords ---- */

/* bcrypt ignores further bytes. A longer password cannot be set, but etcd 3.4 has accepted it. */
#define PASSWORD_MAX_BYTES 72
/* A larger Authenticate request fails at once. */
#define LOGIN_REQUEST_MAX_BYTES 8192
/* bcrypt makes 2 to the power of so many rounds, as in etcd: about 60 ms. */
#define PASSWORD_COST 10
/* It gets half of the processors, but no more than these. */
#define PASSWORD_THREADS_MAX 4
/* Waiting passwords, in total and from one address. Further ones are refused as busy, but never the
 * first of an address. */
#define PASSWORDS_WAITING_MAX       8192
#define PASSWORDS_WAITING_OF_IP_MAX 1024
/* The longest wait for a thread, which checks about 2000 passwords in that time. */
#define PASSWORD_WAIT_MS 120000
/* The longest wait of a throttled login. */
#define PASSWORD_THROTTLED_MS 10000

_Static_assert((AUTH_NAME_MAX + 1 + PASSWORD_MAX_BYTES + 2) / 3 * 4 <= USERS_BASIC_MAX_BYTES,
               "Basic has room for any name and password");
_Static_assert(USERS_BASIC_MAX_BYTES % 4 == 0, "longer credentials are cut between two groups of base64");

/* ---- the login cache ---- */

/* Remembered passwords: so many rows, each with so many entries. */
#define LOGIN_CACHE_ROWS 2048u
#define LOGIN_CACHE_WAYS 8u
/* A bucket holds so many failures, and loses one in each interval. */
#define LOGIN_FAILURES_BURST 10u
#define LOGIN_FAILURE_MS     1000u
/* Buckets for pairs of name and address, those that one address can reach, and those for names. */
#define LOGIN_ADDRESS_BUCKETS    32768u
#define LOGIN_BUCKETS_OF_ADDRESS 64u
#define LOGIN_NAME_BUCKETS       4096u

/* ---- inquiries: a member catches up before it refuses ---- */

/* Between the beginnings of two rounds, so strangers cost the leader 200 rounds a second at
 * most. */
#define INQUIRY_PAUSE_US 5000
/* After that the member decides by what it has. */
#define INQUIRY_WAIT_MS 2000

/* ---- limits of users ---- */

/* Meters without watches and with empty buckets are freed when there are so many more than twice
 * those that the last sweep has left. */
#define THROTTLE_IDLE_METERS 256u
/* Beyond a limit, the same release passes so often in this time, which allows for retries. */
#define THROTTLE_RELEASE_TRIES 4u
#define THROTTLE_RELEASE_MS    1000
/* Releases that are remembered for that purpose. */
#define THROTTLE_RECENT_RELEASES 1024u
/* Retry-After for a refused watch: nobody knows when another watch will end. */
#define THROTTLE_WATCH_RETRY_S 1

#endif
