#include "base/sd_notify.h"

#include <errno.h>
#include <stdcountof.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "../suite.h"
#include "base/clock.h"

/* A manager that listens at `name`, whose first byte is zero for the abstract namespace. */
static int manager_new(const char *name, size_t size)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    memcpy(address.sun_path, name, size);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size)),
                     0);
    return fd;
}

static void check_received(int manager, const char *expected)
{
    char text[1000] = "";

    ck_assert_int_ge(recv(manager, text, sizeof text - 1, MSG_DONTWAIT), 0);
    ck_assert_str_eq(text, expected);
}

START_TEST(a_message_is_one_datagram_to_the_path)
{
    char directory[100], path[108];
    int manager;

    snprintf(directory, sizeof directory, "%s/notify.XXXXXX", scratch_directory());
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/socket", directory);
    manager = manager_new(path, strlen(path) + 1);
    setenv("NOTIFY_SOCKET", path, 1);
    ck_assert(sd_notify_wanted());
    sd_notify_send("READY=1\nSTATUS=%s", "joining");
    check_received(manager, "READY=1\nSTATUS=joining");
    close(manager);
    unlink(path);
    rmdir(directory);
}
END_TEST

START_TEST(an_abstract_socket_ends_with_its_length)
{
    char name[64] = "";
    int size = snprintf(name + 1, sizeof name - 1, "raftd-test/%u", (unsigned)clock_random());
    int manager = manager_new(name, (size_t)size + 1);

    name[0] = '@';
    setenv("NOTIFY_SOCKET", name, 1);
    sd_notify_send("STOPPING=1");
    check_received(manager, "STOPPING=1");
    close(manager);
}
END_TEST

START_TEST(nothing_is_sent_without_a_service_manager)
{
    static const char *const names[] = {"", "/", "@", "relative/socket", "vsock:2:1234", "/tmp/raftd-no-such/socket"};
    char too_long[300];

    unsetenv("NOTIFY_SOCKET");
    ck_assert(!sd_notify_wanted());
    memset(too_long, '/', sizeof too_long - 1);
    too_long[sizeof too_long - 1] = '\0';
    setenv("NOTIFY_SOCKET", too_long, 1);
    ck_assert(!sd_notify_wanted());
    for (size_t i = 0; i < countof(names); i++) {
        setenv("NOTIFY_SOCKET", names[i], 1);
        errno = EDOM;
        sd_notify_send("READY=1");
        ck_assert_int_eq(errno, EDOM);
    }
}
END_TEST

TEST_MAIN("sd_notify", a_message_is_one_datagram_to_the_path, an_abstract_socket_ends_with_its_length,
          nothing_is_sent_without_a_service_manager)
