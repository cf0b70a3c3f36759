/* observer.h -- the thread of raftd dev that reads the channel (net/dev_channel.h). It runs the
 * network, keeps a copy of each member's Raft core, and streams the steps of the lesson to viewers.
 * Any thread may call these functions. */
#ifndef DEV_OBSERVER_H
#define DEV_OBSERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct observer;
struct viewer;

enum action_type { ACTION_REMOVE, ACTION_START, ACTION_EXIT, ACTION_PAUSE, ACTION_RESUME, ACTION_CUT, ACTION_RESTORE };

/* Something that happens to a member's process, or to the link between `member` and `peer`. */
struct action {
    enum action_type type;
    unsigned member, peer;
};

struct observer *observer_open(uint16_t first_port); /* exits on failure */
void observer_close(struct observer *o);             /* call after all viewers have been removed */
int observer_channel(const struct observer *o);      /* returns the end that members write to */
/* Sends the action through the channel, which orders it among the members' inputs. This call is
 * also how a link is cut or restored. */
void observer_announce(const struct observer *o, struct action action);

/* Starts a stream with the cluster's current state. Returns NULL if there are too many viewers. */
struct viewer *observer_add_viewer(struct observer *o);
/* Moves the viewer's new steps to *out, as JSON Lines. The last line has only the time. Returns
 * false if the viewer has fallen too far behind. */
bool observer_read(struct observer *o, struct viewer *v, struct bytes *out);
void observer_remove_viewer(struct observer *o, struct viewer *v);

#endif
