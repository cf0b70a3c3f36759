/* logger.h -- log lines to stderr or to files, as text or JSON, without blocking the caller.
 *
 * Any thread may log. Lines go into a buffer, and a thread of the logger writes them, so a blocked
 * terminal or pipe never delays the caller. Lines that do not fit are dropped, counted and
 * reported. Before logger_start and after logger_stop lines are written at once, and are dropped if
 * the output blocks for half a second.
 *
 * One event is one line of text and key=value pairs:
 *     log_info("became leader: term=%llu", term)
 *
 * The words before the first ": " or the first pair name the event. In JSON output, these words
 * become the field "event", each pair becomes a field, and any words between the event and the
 * pairs become "message". A value ends before the next pair, so it may contain spaces. Quote a
 * value that may contain something like a pair (JSON omits the quotes). A value that is an integer
 * becomes a JSON number.
 *
 * Control characters and bytes that are not UTF-8 are escaped, so one event is always one line. A
 * message is cut at 1023 bytes. errno is unchanged. If stderr is connected to the systemd journal,
 * each line begins with its priority, such as "<4>", which the journal removes. */
#ifndef BASE_LOGGER_H
#define BASE_LOGGER_H

#include "base/err.h"

enum log_level { LOG_LEVEL_ERROR, LOG_LEVEL_WARN, LOG_LEVEL_INFO, LOG_LEVEL_DEBUG, LOG_LEVEL_TRACE };
/* LOG_FORMAT_ETCD_JSON adds etcd's fields "ts" and "msg" to those of LOG_FORMAT_JSON. */
enum log_format { LOG_FORMAT_TEXT, LOG_FORMAT_JSON, LOG_FORMAT_ETCD_JSON };

/* Replaces stderr by a comma-separated list of outputs, as in etcd's --log-outputs: stderr, stdout
 * or the path of a file. Call it before logger_configure and logger_start. A file is opened when a
 * line is written, and again if it has been renamed. If that fails, or the write does, the line
 * goes to stderr. */
void logger_set_outputs(const char *list);
/* Returns the path and the error if a write to a file has just failed or hangs, or else "". */
struct why logger_file_error(void);

/* Configures the logger, at any time. `name` is this member's name; up to 63 bytes are copied. */
void logger_configure(enum log_level level, enum log_format format, const char *name);
/* Returns the prefix for a line that the caller prints to stderr directly: the journal priority, or
 * "" if stderr is not the journal. */
const char *logger_priority(enum log_level level);
/* Starts the logger's thread, which handles no signals. Returns 0 or ERR_NO_RESOURCES. Do not call
 * it while logger_stop is running. */
enum err logger_start(void);
/* Writes the remaining lines and ends the thread, within about half a second, or 2 seconds if a
 * file hangs. An output that is blocked loses its unwritten lines. */
void logger_stop(void);
/* Returns the number of lines that were dropped because the buffer was full. */
unsigned long long logger_dropped(void);
bool logger_enabled(enum log_level level);
[[gnu::format(printf, 2, 3)]]
void logger_write(enum log_level level, const char *format, ...);

/* The arguments are evaluated only if the level is enabled, so they must have no side effects. */
#define log_at(level, ...)                                                                                             \
    do {                                                                                                               \
        if (logger_enabled(level))                                                                                     \
            logger_write(level, __VA_ARGS__);                                                                          \
    } while (0)
#define log_error(...) log_at(LOG_LEVEL_ERROR, __VA_ARGS__)
#define log_warn(...)  log_at(LOG_LEVEL_WARN, __VA_ARGS__)
#define log_info(...)  log_at(LOG_LEVEL_INFO, __VA_ARGS__)
#define log_debug(...) log_at(LOG_LEVEL_DEBUG, __VA_ARGS__)
#define log_trace(...) log_at(LOG_LEVEL_TRACE, __VA_ARGS__)

#endif
