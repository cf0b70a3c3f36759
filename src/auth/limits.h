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
/* Of the base64 of "NAME:TOKEN", with a NUL. */
#define USERS_BASIC_MAX_BYTES 384
/* Bytes of a key in an explanation, so that its end is not cut off. */
#define USERS_KEY_SHOWN_MAX 100u
/* Of the ranges that an explanation names as allowed. */
#define USERS_RANGES_SHOWN_MAX 20u

_Static_assert(USER_NAME_SIZE <= CERTIFICATE_NAME_SIZE, "a user's name has room where a certificate's has");
_Static_assert(USER_NAME_SIZE - 1 <= ORIGIN_TEXT_MAX, "the history has the whole name of a user");
_Static_assert(AUTH_NAME_MAX < CERTIFICATE_NAME_SIZE, "so has the name of a user of the store");

/* ---- passwords ---- */

/* bcrypt takes no more bytes. */
#define PASSWORD_MAX_BYTES 72
/* It makes 2 to the power of so many rounds, as in etcd: about 60 ms. */
#define PASSWORD_COST 10
/* It gets half of the processors, but no more than these. */
#define PASSWORD_THREADS_MAX 4
/* Passwords that wait for a thread, of all clients and of one address, and for how long. Others are
 * refused as busy. */
#define PASSWORDS_WAITING_MAX       1024
#define PASSWORDS_WAITING_OF_IP_MAX 256
#define PASSWORD_WAIT_MS            5000
/* Right passwords that are remembered: so many buckets, each of so many. */
#define PASSWORDS_KEPT_BUCKETS 4096u
#define PASSWORDS_KEPT_WAYS    4u

_Static_assert((AUTH_NAME_MAX + 1 + PASSWORD_MAX_BYTES + 2) / 3 * 4 < USERS_BASIC_MAX_BYTES,
               "Basic has room for any name and password");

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
/* Retry-After for a refused watch: nobody knows when another watch will end. */
#define THROTTLE_WATCH_RETRY_S 1

#endif
