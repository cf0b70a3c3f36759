/* sd_notify.h -- reports the state of this process to the service manager: sd_notify(3), without
 * libsystemd. */
#ifndef BASE_SD_NOTIFY_H
#define BASE_SD_NOTIFY_H

/* Returns whether there is a service manager, that is, whether $NOTIFY_SOCKET names a socket. */
bool sd_notify_wanted(void);
/* Sends lines of NAME=VALUE, such as "READY=1\nSTATUS=joining", as one datagram; does nothing
 * without a service manager. Errors are ignored, because the manager has its own time limit. errno
 * is unchanged. */
[[gnu::format(printf, 1, 2)]]
void sd_notify_send(const char *format, ...);

#endif
