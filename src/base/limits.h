/* limits.h -- limits and tunings of src/base, and the bounds of options that several folders
 * need. */
#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

/* ---- options and addresses ---- */

/* Bytes of a value without -max-value-size: 1.5 MiB, as in etcd. Kubernetes stores objects up to
 * that size. */
#define OPTIONS_VALUE_SIZE_DEFAULT (3u << 19)
/* Bytes: the most for -max-value-size. */
#define OPTIONS_VALUE_SIZE_MAX (32u << 20)
/* For -max-txn-ops: etcd's default, and the most that programs are known to ask for. */
#define OPTIONS_TXN_OPS_DEFAULT 128u
#define OPTIONS_TXN_OPS_MAX     100000u
/* Bytes of a member's address, with the NUL: "https://", a DNS name of 255, colon, port. */
#define ADDRESS_MAX 270
/* Bytes of a list of addresses for the largest cluster, with the NUL. */
#define OPTIONS_JOIN_MAX (16 * (ADDRESS_MAX + 16))

_Static_assert(OPTIONS_VALUE_SIZE_DEFAULT <= OPTIONS_VALUE_SIZE_MAX, "the default is a valid -max-value-size");

/* ---- the log on stderr ---- */

/* Bytes of one message before escaping; a longer one is cut. */
#define LOG_MESSAGE_SIZE 1024
/* Bytes between the quotes of a field with a client's text. */
#define LOG_FIELD_MAX 200
/* Bytes of one line. */
#define LOG_LINE_BYTES (16 * 1024)
/* Bytes of the lines that wait for the output; further lines are dropped. */
#define LOG_QUEUE_BYTES (64 * 1024)

_Static_assert(2 * LOG_FIELD_MAX < LOG_MESSAGE_SIZE, "two fields leave room in a message");
_Static_assert(6 * LOG_MESSAGE_SIZE < LOG_LINE_BYTES, "a message with each byte escaped fits into a line");
_Static_assert(LOG_LINE_BYTES <= LOG_QUEUE_BYTES, "the longest line fits into the empty queue");

/* Lines of one kind that clients can cause in a period: one refused client wrote 400 a second. */
#define LOG_LIMIT_LINES     20
#define LOG_LIMIT_PERIOD_MS 5000

#define LOGGER_POLL_MS       100         /* between two polls of a blocked output */
#define LOGGER_FINAL_WAIT_MS 500         /* for it at the end, or without the thread */
#define LOGGER_STACK_BYTES   (64 * 1024) /* of the logger's thread */

/* ---- threads that cannot be started ---- */

#define THREAD_RETRY_MS 100 /* after a start that failed, before the kernel is asked again */
/* The failure counts so long: longer than a caller that needs a thread takes to try again. */
#define THREAD_FAILING_MS 2000

_Static_assert(THREAD_RETRY_MS < THREAD_FAILING_MS, "a lasting shortage shows without a gap");

/* ---- systemd ---- */

#define SD_NOTIFY_MESSAGE_SIZE 512 /* bytes, with the NUL */
#define SD_NOTIFY_SEND_MS      500 /* for a manager that does not read its socket */

_Static_assert(SD_NOTIFY_SEND_MS < 1000, "it is given as tv_usec");

/* ---- input from outside ---- */

#define CHUNKS_SIZE_DIGITS_MAX 13    /* of the size of a chunk of HTTP: below 2^52 */
#define CHUNKS_EXTRA_MAX       16384 /* bytes of all extensions and trailers of a body */

/* Signatures that one search for a certificate's chain checks; the paths after them are not
 * tried. */
#define CHAIN_SIGNATURES_MAX 32
/* A larger file is not searched for the line of its damage. */
#define PEM_SEARCHED_BYTES_MAX (16 << 20)

/* ---- buffers, tables and budgets ---- */

/* Bytes of a buffer's first allocation. */
#define BYTES_CAPACITY_MIN 64
/* Fewer bytes are not worth the system call that returns their pages. */
#define BYTES_DISCARDED_MIN (256u << 10)
/* Of the hash table of prefixes. */
#define PREFIX_TABLE_BUCKETS 4096u
/* Upper bounds of the buckets of one histogram. */
#define HISTOGRAM_BOUNDS_MAX 16
/* Work of a long read, in bytes, between two looks at the clock and at the flag that cancels it. */
#define BUDGET_WORK_PER_LOOK (256u << 10)

#endif
