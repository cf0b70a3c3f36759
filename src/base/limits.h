/* limits.h -- limits and tuning of src/base, and option bounds that several directories need. */
#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

#include <stddef.h>
#include <stdint.h>

/* ---- options and addresses ---- */

/* Default -max-value-size, in bytes: 1.5 MiB, as in etcd. Kubernetes stores objects up to that
 * size. */
constexpr size_t OPTIONS_VALUE_SIZE_DEFAULT = 3 << 19;
/* Maximum -max-value-size, in bytes. */
constexpr unsigned OPTIONS_VALUE_SIZE_MAX = 32 << 20;

/* The range of -leader-priority begins at 0. The default leaves room in both directions. */
constexpr unsigned OPTIONS_PRIORITY_DEFAULT = 50;
constexpr unsigned OPTIONS_PRIORITY_MAX = 100;
/* Default -max-txn-ops, the limit on the operations in a transaction. It is the same as in etcd. */
constexpr unsigned OPTIONS_TXN_OPS_DEFAULT = 128;
/* Maximum -max-txn-ops: the most that programs are known to need. */
constexpr unsigned OPTIONS_TXN_OPS_MAX = 100000;
/* Maximum size of a member's address, in bytes: "https://", a DNS name of 255 bytes, a colon, a
 * port and the NUL. */
constexpr unsigned ADDRESS_MAX = 270;
/* Maximum size of a list of member addresses, in bytes, with the NUL. It suffices for the largest
 * cluster. */
constexpr unsigned OPTIONS_JOIN_MAX = 16 * (ADDRESS_MAX + 16);
/* Maximum number of client and metrics URLs of a server that is started as etcd. More are a usage
 * error. */
constexpr unsigned OPTIONS_ENDPOINTS_MAX = 16;
/* Maximum number of addresses on which one port listens with -trusted-network, including loopback.
 * With more, the server asks for -bind. Two ports for clients must fit in as many endpoints. */
constexpr unsigned LISTEN_HOSTS_MAX = OPTIONS_ENDPOINTS_MAX / 2;
/* Maximum number of prefixes in -max-prefix-size, and maximum size of each, in bytes. The leader
 * compares each written key with all of them. More is a usage error. */
constexpr unsigned QUOTAS_MAX = 32;
constexpr unsigned QUOTA_PREFIX_MAX = 128;

static_assert(OPTIONS_VALUE_SIZE_DEFAULT <= OPTIONS_VALUE_SIZE_MAX, "the default is a valid -max-value-size");

/* ---- the log on stderr ---- */

/* Maximum size of one log message before escaping, in bytes. A longer message is truncated. */
constexpr size_t LOG_MESSAGE_SIZE = 1024;
/* Maximum size, in bytes, of a client's string, such as a key, in a log line. The quotes around the
 * string are not counted. */
constexpr unsigned LOG_FIELD_MAX = 200;
/* Maximum size of one log line after escaping, in bytes. */
constexpr size_t LOG_LINE_BYTES = 16 * 1024;
/* Maximum total size, in bytes, of the lines that wait to be written to stderr. Further lines are
 * dropped. */
constexpr size_t LOG_QUEUE_BYTES = 64 * 1024;

static_assert(2 * LOG_FIELD_MAX < LOG_MESSAGE_SIZE, "two fields leave space in a message");
static_assert(2 * 6 * LOG_MESSAGE_SIZE < LOG_LINE_BYTES, "a message with each byte escaped fits into a line twice");
static_assert(LOG_LINE_BYTES <= LOG_QUEUE_BYTES, "the longest line fits into the empty queue");

/* Maximum number of lines of one kind that clients can cause per period. Without a limit, one
 * rejected client caused 400 lines per second. */
constexpr unsigned LOG_LIMIT_LINES = 20;
/* Length of the period to which LOG_LIMIT_LINES applies, in milliseconds. */
constexpr uint64_t LOG_LIMIT_PERIOD_MS = 5000;

/* Maximum size of one write of the logger, in bytes. A pipe that polls as writable takes this much
 * without blocking (PIPE_BUF). */
constexpr size_t LOGGER_WRITE_BYTES = 4096;
/* Interval, in milliseconds, at which the logger retries writing while stderr is blocked. */
constexpr uint64_t LOGGER_POLL_MS = 100;
/* Maximum time, in milliseconds, to wait for a blocked stderr. It applies at exit, and while the
 * logger thread is not running. */
constexpr uint64_t LOGGER_FINAL_WAIT_MS = 500;
/* Maximum time, in milliseconds, to wait at exit for a log file that hangs. */
constexpr uint64_t LOGGER_FILE_WAIT_MS = 2000;
/* Stack size of the logger thread, in bytes. */
constexpr size_t LOGGER_STACK_BYTES = 64 * 1024;

/* ---- log files ---- */

/* Time, in milliseconds, that logrotate gets to create the next file before raftd creates it. */
constexpr uint64_t LINE_FILE_ROTATION_MS = 50;
/* A write that takes this long, in milliseconds, counts as hanging, and raises a condition. */
constexpr uint64_t LINE_FILE_HANG_MS = 3000;
/* With fewer free bytes on its disk, a log file is written one line at a time. */
constexpr size_t LINE_FILE_SPARE_BYTES = 4 << 20;

/* ---- the audit log ---- */

/* Maximum size of the lines that wait to be written, in bytes: about 250,000 changes. Further lines
 * are dropped. Denials and reads are dropped once the queue has AUDIT_QUEUE_LOW_BYTES. */
constexpr size_t AUDIT_QUEUE_BYTES = 32 << 20;
constexpr size_t AUDIT_QUEUE_LOW_BYTES = AUDIT_QUEUE_BYTES / 4;
/* A buffer of the queue that has grown beyond this size, in bytes, is freed after its write. */
constexpr size_t AUDIT_KEPT_BYTES = 1 << 20;
/* Pause after a write, in milliseconds, so that many lines share the next one. kill -9 loses the
 * lines of this period. */
constexpr uint64_t AUDIT_BATCH_MS = 10;
/* Interval, in milliseconds, at which a failed write is retried. */
constexpr uint64_t AUDIT_RETRY_MS = 200;
/* Interval, in milliseconds, at which an idle member checks whether the file was rotated. */
constexpr uint64_t AUDIT_IDLE_MS = 1000;
/* Maximum time, in milliseconds, to wait at exit for the remaining lines. */
constexpr uint64_t AUDIT_FINAL_WAIT_MS = 2000;

/* ---- threads that cannot be started ---- */

/* Minimum delay, in milliseconds, before the next attempt after a thread has failed to start. */
constexpr uint64_t THREAD_RETRY_MS = 100;
/* How long, in milliseconds, thread_starts_fail returns true after a thread has failed to start.
 * This time exceeds the callers' retry delay, so a lasting shortage of threads is reported without
 * gaps. */
constexpr uint64_t THREAD_FAILING_MS = 2000;
/* Minimum interval, in microseconds, between a thread's yields in thread_yield_if_due. */
constexpr uint64_t THREAD_YIELD_INTERVAL_US = 50;

static_assert(THREAD_RETRY_MS < THREAD_FAILING_MS, "a lasting shortage shows without a gap");

/* ---- systemd ---- */

/* Maximum size of a status message to systemd, in bytes, with the NUL. */
constexpr size_t SD_NOTIFY_MESSAGE_SIZE = 512;
/* Timeout for sending a message, in milliseconds, in case systemd does not read its socket. */
constexpr uint64_t SD_NOTIFY_SEND_MS = 500;

static_assert(SD_NOTIFY_SEND_MS < 1000, "it is given as tv_usec");

/* ---- external input ---- */

/* Maximum number of hexadecimal digits in an HTTP chunk size, so that the size is below 2^52. */
constexpr size_t CHUNKS_SIZE_DIGITS_MAX = 13;
/* Maximum total size, in bytes, of the chunk extensions and trailers of one HTTP body. */
constexpr unsigned CHUNKS_EXTRA_MAX = 16384;

/* Maximum number of signatures that are verified in one search for a valid certificate chain.
 * Further chains are not tried. */
constexpr unsigned CHAIN_SIGNATURES_MAX = 32;
/* Maximum size of a PEM file, in bytes. A revocation list can have millions of entries. */
constexpr size_t PEM_FILE_MAX_BYTES = 256 << 20;
/* A text file is read in pieces of this many bytes. A file with a key or a secret fits into one,
 * so realloc leaves no copy of it behind. */
constexpr size_t TEXT_FILE_PIECE_BYTES = 64 << 10;

/* ---- buffers, tables and budgets ---- */

/* Minimum size, in bytes, of the first allocation of a growable buffer (struct bytes). */
constexpr size_t BYTES_CAPACITY_MIN = 128;
/* Minimum size, in bytes, of a memory range whose pages bytes_discard releases to the kernel. A
 * smaller range is not worth the system call. */
constexpr unsigned BYTES_DISCARDED_MIN = 256 << 10;
/* Number of hash buckets in a struct prefix_table. */
constexpr unsigned PREFIX_TABLE_BUCKETS = 4096;
/* Maximum number of bucket bounds in one histogram. */
constexpr unsigned HISTOGRAM_BOUNDS_MAX = 16;
/* Amount of work, in bytes read, after which a long read of the store checks its deadline and its
 * cancellation flag again (budget.h). */
constexpr unsigned BUDGET_WORK_PER_CHECK = 256 << 10;

/* ---- checksum.h ---- */

/* Size of the shortest input that is hashed with the widest registers, in bytes. AVX-512 lowers the
 * clock rate of some processors; on a Xeon it slowed lists of small values by up to a tenth. */
constexpr unsigned CHECKSUM_DISPATCH_MIN = 1024;

/* ---- backoff.h ---- */

/* The first delay. Each further one doubles it, up to the caller's maximum. */
constexpr uint64_t BACKOFF_MIN_MS = 5000;

/* ---- the program that uploads backups (backup_command.h) ---- */

/* Maximum time for which a shutdown waits for the killed -backup-command to exit. */
constexpr uint64_t BACKUP_COMMAND_STOP_MS = 200;
/* Size of one read of the output of -backup-command, in bytes. */
constexpr size_t BACKUP_COMMAND_PIECE_BYTES = 4096;
/* Maximum number of reads of the command's output in one check. This many reads suffice to empty a
 * full pipe. */
constexpr unsigned BACKUP_COMMAND_PIECES_MAX = 16;
/* Maximum number of bytes of the command's last output line that are kept for an error message. */
constexpr size_t BACKUP_COMMAND_LINE_SIZE = 200;
/* Age, in milliseconds, at which the newest uploaded backup of an unchanged store is replaced by
 * one with a new name. A bucket's lifecycle rule would otherwise delete the only copy. */
constexpr uint64_t UPLOAD_REFRESH_MS = 7 * 24 * 60 * 60 * 1000;

/* ---- the destination of uploads (upload_destination.h) ---- */

/* Time from the modification of a file of settings until raftd-offsite is asked for its
 * destination. The uploads wait meanwhile. */
constexpr uint64_t UPLOAD_SETTLE_MS = 2000;
/* Time after which that question is killed, and the uploads go on without an answer. */
constexpr uint64_t UPLOAD_QUESTION_MS = 60000;
/* Maximum delay before a failed question is repeated. */
constexpr uint64_t UPLOAD_QUESTION_RETRY_MAX_MS = 10 * 60 * 1000;

/* ---- the check of YAML (yaml_syntax.h) ---- */

/* Nesting depth at which the check ends without a result. libyaml's time for each token grows with
 * the depth. */
constexpr unsigned YAML_CHECK_DEPTH_MAX = 100;
/* Maximum number of %TAG directives of one document, and the maximum length of each. A text that
 * exceeds either is not parsed. libyaml's time grows with the square of their number, and it copies
 * a directive's prefix for each node that has the tag. */
constexpr unsigned YAML_DIRECTIVES_MAX = 100;
constexpr size_t YAML_DIRECTIVE_MAX_BYTES = 1000;

#endif
