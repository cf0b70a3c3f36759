/* limits.h -- limits and tuning of src/base, and option bounds that several directories need. */
#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

/* ---- options and addresses ---- */

/* Default -max-value-size, in bytes: 1.5 MiB, as in etcd. Kubernetes stores objects up to that
 * size. */
#define OPTIONS_VALUE_SIZE_DEFAULT (3u << 19)
/* Maximum -max-value-size, in bytes. */
#define OPTIONS_VALUE_SIZE_MAX (32u << 20)
/* Default and maximum -max-txn-ops: etcd's default, and the most that programs are known to
 * need. */
#define OPTIONS_TXN_OPS_DEFAULT 128u
#define OPTIONS_TXN_OPS_MAX     100000u
/* Bytes of a member's address: "https://", a DNS name of 255 bytes, a colon, a port and the NUL. */
#define ADDRESS_MAX 270
/* Bytes of a list of addresses for the largest cluster, with the NUL. */
#define OPTIONS_JOIN_MAX (16 * (ADDRESS_MAX + 16))
/* Maximum number of client and metrics URLs of a server that is started as etcd. More are a usage
 * error. */
#define OPTIONS_ENDPOINTS_MAX 16

_Static_assert(OPTIONS_VALUE_SIZE_DEFAULT <= OPTIONS_VALUE_SIZE_MAX, "the default is a valid -max-value-size");

/* ---- the log on stderr ---- */

/* Bytes of one message before escaping. A longer message is truncated. */
#define LOG_MESSAGE_SIZE 1024
/* Bytes between the quotes of a field that contains a client's string. */
#define LOG_FIELD_MAX 200
/* Bytes of one line. */
#define LOG_LINE_BYTES (16 * 1024)
/* Bytes of queued lines. Further lines are dropped. */
#define LOG_QUEUE_BYTES (64 * 1024)

_Static_assert(2 * LOG_FIELD_MAX < LOG_MESSAGE_SIZE, "two fields leave space in a message");
_Static_assert(6 * LOG_MESSAGE_SIZE < LOG_LINE_BYTES, "a message with each byte escaped fits into a line");
_Static_assert(LOG_LINE_BYTES <= LOG_QUEUE_BYTES, "the longest line fits into the empty queue");

/* Maximum number of lines of one kind that clients can cause per period. Without a limit, one
 * rejected client caused 400 lines per second. */
#define LOG_LIMIT_LINES     20
#define LOG_LIMIT_PERIOD_MS 5000

/* Interval at which the logger retries while stderr is blocked. */
#define LOGGER_POLL_MS 100
/* How long to wait for a blocked stderr at exit, or while the logger thread is not running. */
#define LOGGER_FINAL_WAIT_MS 500
#define LOGGER_STACK_BYTES   (64 * 1024) /* stack size of the logger thread */

/* ---- threads that cannot be started ---- */

#define THREAD_RETRY_MS 100 /* retry delay after a thread fails to start */
/* How long thread_starts_fail returns true after a thread has failed to start. It is longer than
 * the callers' retry delay, so a lasting shortage of threads is reported without gaps. */
#define THREAD_FAILING_MS 2000

_Static_assert(THREAD_RETRY_MS < THREAD_FAILING_MS, "a lasting shortage shows without a gap");

/* ---- systemd ---- */

#define SD_NOTIFY_MESSAGE_SIZE 512 /* bytes, with the NUL */
#define SD_NOTIFY_SEND_MS      500 /* send timeout, in case systemd does not read its socket */

_Static_assert(SD_NOTIFY_SEND_MS < 1000, "it is given as tv_usec");

/* ---- external input ---- */

#define CHUNKS_SIZE_DIGITS_MAX 13    /* digits of an HTTP chunk size: below 2^52 */
#define CHUNKS_EXTRA_MAX       16384 /* bytes of all extensions and trailers of a body */

/* Signatures verified in one search for a certificate chain. Further paths are not tried. */
#define CHAIN_SIGNATURES_MAX 32
/* Largest PEM file, in bytes, in which pem_find_corruption searches for the corrupt line. */
#define PEM_SEARCHED_BYTES_MAX (16 << 20)

/* ---- buffers, tables and budgets ---- */

/* Bytes of a buffer's first allocation. */
#define BYTES_CAPACITY_MIN 128
/* Fewest bytes that are worth a system call to release their pages. */
#define BYTES_DISCARDED_MIN (256u << 10)
/* Buckets in a struct prefix_table. */
#define PREFIX_TABLE_BUCKETS 4096u
/* Maximum number of bucket bounds in one histogram. */
#define HISTOGRAM_BOUNDS_MAX 16
/* Work of a long read, in bytes, between checks of the clock and the cancellation flag. */
#define BUDGET_WORK_PER_CHECK (256u << 10)

#endif
