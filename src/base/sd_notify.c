#include "base/sd_notify.h"

#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/limits.h"

/* The socket is a path, or "@NAME" in the abstract namespace, where a zero byte replaces the "@"
 * and the length ends the name [unix(7)]. Returns the length of the address; 0: there is none. */
static socklen_t manager_address(struct sockaddr_un *out)
{
    const char *name = getenv("NOTIFY_SOCKET");
    size_t size = name != NULL ? strlen(name) : 0;

    if (size < 2 || size >= sizeof out->sun_path || (name[0] != '/' && name[0] != '@'))
        return 0;
    memset(out, 0, sizeof *out);
    out->sun_family = AF_UNIX;
    memcpy(out->sun_path, name, size);
    if (name[0] == '@')
        out->sun_path[0] = '\0';
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size + (name[0] == '/'));
}

bool sd_notify_wanted(void)
{
    struct sockaddr_un address;

    return manager_address(&address) != 0;
}

void sd_notify_send(const char *format, ...)
{
    const struct timeval patience = {.tv_usec = SD_NOTIFY_SEND_MS * 1000};
    int saved_errno = errno, fd = -1;
    char message[SD_NOTIFY_MESSAGE_SIZE];
    struct sockaddr_un address;
    socklen_t size = manager_address(&address);
    va_list args;

    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    if (size > 0)
        fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
        (void)sendto(fd, message, strlen(message), MSG_NOSIGNAL, (const struct sockaddr *)&address, size);
        close(fd);
    }
    errno = saved_errno;
}
