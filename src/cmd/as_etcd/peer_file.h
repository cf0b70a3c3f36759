/* peer_file.h -- the file that tells a new --initial-advertise-peer-urls from a stale one.
 *
 * etcd ignores that flag once it has data, so the flag often still has the URL from before a
 * MemberUpdate. In raftd, a changed flag moves the member. The file has two lines: the address in
 * the flags when the member last had no move pending, and its address in the configuration. A
 * missing or invalid file makes the flag count as new. */
#ifndef CMD_AS_ETCD_PEER_FILE_H
#define CMD_AS_ETCD_PEER_FILE_H

#include "base/err.h"
#include "base/options.h"
#include "net/socket.h"

struct peer_file {
    char flag[ADDRESS_MAX], recorded[ADDRESS_MAX];
};

/* Returns false if the file is missing or invalid. */
bool peer_file_load(const char *datadir, struct peer_file *out);
/* Saves o->flag_peer and `recorded`, unless the file already has them. */
enum err peer_file_save(const char *datadir, const struct options *o, const char *recorded, struct why *why);

/* Removes the file durably, if there is one. */
enum err peer_file_remove(const char *datadir, struct why *why);
bool peer_file_exists(const char *datadir);

/* Returns whether a connection to `peer` would arrive at one of the member's peer listeners. */
enum socket_reach peer_file_reach(const struct options *o, const char *peer);

#endif
