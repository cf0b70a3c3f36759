#include "net/dev_channel.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/err.h"
#include "base/text.h"

/* These are not options, so their names do not begin with RAFTD_. */
#define CHANNEL_VARIABLE "_RAFTD_DEV_CHANNEL"
#define MEMBER_VARIABLE  "_RAFTD_DEV_MEMBER"

#define FDS_SIZE (2 * sizeof(int))

struct control {
    alignas(struct cmsghdr) char space[CMSG_SPACE(FDS_SIZE)];
};

static int own_channel = -1;
static unsigned own_member;

/* ---- in raftd dev ---- */

static bool set_number(const char *variable, unsigned number)
{
    char text[16];

    snprintf(text, sizeof text, "%u", number);
    return setenv(variable, text, 1) == 0;
}

bool dev_channel_pass_on(int channel, unsigned member)
{
    if (fcntl(channel, F_SETFD, 0) != 0)
        return false;
    return set_number(CHANNEL_VARIABLE, (unsigned)channel) && set_number(MEMBER_VARIABLE, member);
}

enum err dev_channel_send(int channel, struct dev_packet packet, struct view payload)
{
    struct iovec parts[] = {{&packet, sizeof packet}, {(void *)(uintptr_t)payload.data, payload.size}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    struct control control = {};

    if (packet.type == DEV_PACKET_CONNECTION) {
        message.msg_control = &control;
        message.msg_controllen = sizeof control;
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);

        header->cmsg_len = CMSG_LEN(FDS_SIZE);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        memcpy(CMSG_DATA(header), packet.fds, FDS_SIZE);
    }
    return TEMP_FAILURE_RETRY(sendmsg(channel, &message, MSG_NOSIGNAL)) < 0 ? ERR_CLOSED : 0;
}

/* The kernel passes fewer descriptors if this process has reached its limit. */
static enum err take_fds(struct cmsghdr *header, int fds[2])
{
    if (header == NULL)
        return ERR_NOT_FOUND;
    memcpy(fds, CMSG_DATA(header), FDS_SIZE);
    if (header->cmsg_len == CMSG_LEN(FDS_SIZE))
        return 0;
    close(fds[0]);
    return ERR_NOT_FOUND;
}

enum err dev_channel_receive(int channel, struct dev_packet *packet, struct bytes *payload)
{
    bytes_reset(payload);
    struct iovec parts[] = {{packet, sizeof *packet}, {bytes_reserve(payload, payload->limit), payload->limit}};
    struct control control = {};
    struct msghdr message = {
        .msg_iov = parts, .msg_iovlen = 2, .msg_control = &control, .msg_controllen = sizeof control};
    const ssize_t size = recvmsg(channel, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);

    if (size == 0)
        return ERR_CLOSED;
    if (size < (ssize_t)sizeof *packet)
        return ERR_NOT_FOUND;
    payload->size = (size_t)size - sizeof *packet;
    return packet->type == DEV_PACKET_CONNECTION ? take_fds(CMSG_FIRSTHDR(&message), packet->fds) : 0;
}

/* ---- in a member ---- */

/* Also removes the variable, so that -backup-command does not inherit it. */
static bool take_number(const char *variable, uint64_t *out)
{
    const char *text = getenv(variable);

    if (text == NULL || text_u64(text, INT_MAX, out) != 0)
        return false;
    return unsetenv(variable) == 0;
}

void dev_channel_attach(void)
{
    uint64_t channel = 0, member = 0;

    if (!take_number(CHANNEL_VARIABLE, &channel) || !take_number(MEMBER_VARIABLE, &member))
        return;
    if (fcntl((int)channel, F_SETFD, FD_CLOEXEC) != 0)
        return;
    own_channel = (int)channel;
    own_member = (unsigned)member;
}

bool dev_channel_is_attached(void)
{
    return own_channel >= 0;
}

/* raftd dev detects a missing block by the digest in the next one. */
void dev_channel_report(struct view block)
{
    (void)dev_channel_send(own_channel, (struct dev_packet){.type = DEV_PACKET_BLOCK, .member = own_member}, block);
}

enum err dev_channel_divert(int *fd, uint16_t port)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return ERR_NO_RESOURCES;
    const struct dev_packet packet = {
        .type = DEV_PACKET_CONNECTION, .member = own_member, .port = port, .fds = {pair[1], *fd}};
    const enum err err = dev_channel_send(own_channel, packet, view_of(NULL, 0));

    close(pair[1]);
    close(*fd);
    *fd = pair[0];
    return err;
}
