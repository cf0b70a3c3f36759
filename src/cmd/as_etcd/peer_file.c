#include "cmd/as_etcd/peer_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "store/disk/file.h"

#define PEER_FILE      "/etcd-peer"
#define PEER_FILE_SIZE (2 * ADDRESS_MAX + 1)

bool peer_file_load(const char *datadir, struct peer_file *out)
{
    char text[PEER_FILE_SIZE] = "";

    if (datadir[0] == '\0')
        return false;
    if (file_load(path_add(datadir, PEER_FILE).text, text, sizeof text - 1) < 0)
        return false;
    struct view rest = view_of_text(text);
    if (text_copy(out->flag, sizeof out->flag, text_cut(&rest, '\n')) != 0)
        return false;
    return text_copy(out->recorded, sizeof out->recorded, text_cut(&rest, '\n')) == 0;
}

enum err peer_file_save(const char *datadir, const struct options *o, const char *recorded, struct why *why)
{
    const struct path path = path_add(datadir, PEER_FILE);
    char text[PEER_FILE_SIZE], saved[PEER_FILE_SIZE] = "";

    snprintf(text, sizeof text, "%s\n%s\n", o->flag_peer, recorded);
    if (file_load(path.text, saved, sizeof saved - 1) > 0 && strcmp(saved, text) == 0)
        return 0;
    return file_explain(why, file_replace(path.text, text, strlen(text)), "write", path.text);
}

enum err peer_file_remove(const char *datadir, struct why *why)
{
    const struct path path = path_add(datadir, PEER_FILE);
    enum err err = file_remove(path.text);

    if (err == 0)
        err = dir_sync(datadir);
    return file_explain(why, err, "remove", path.text);
}

bool peer_file_exists(const char *datadir)
{
    return dir_contains(datadir, PEER_FILE);
}

/* A NULL host means that an error in the flags has been collected. */
static enum socket_reach reach_of_listener(const char *host, uint64_t port, const struct address *a)
{
    return host != NULL && port == a->port ? socket_reach(a->host, host) : SOCKET_REACHES_NOT;
}

enum socket_reach peer_file_reach(const struct options *o, const char *peer)
{
    struct address a;

    if (address_parse(peer, &a) != 0)
        return SOCKET_REACHES_NOT;
    enum socket_reach best = reach_of_listener(o->bind, o->peer_port, &a);

    for (unsigned i = 0; i < o->peer_listener_count && best != SOCKET_REACHES; i++) {
        const enum socket_reach next = reach_of_listener(o->peer_listeners[i].host, o->peer_listeners[i].port, &a);

        best = MAX(best, next);
    }
    return best;
}
