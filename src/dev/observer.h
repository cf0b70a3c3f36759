/* observer.h -- the thread of raftd dev that observes the members.
 *
 * The members report every input of their Raft cores on one socket, the "channel"
 * (net/dev_channel.h). The thread reads the channel, and passes each input to its own copy of that
 * member's core. It also forwards the data between the members (network.h).
 *
 * The "lesson" is a web page that animates the cluster, and a "viewer" is one open copy of that
 * page. The thread sends the viewers a JSON update for each input, and for each action such as a
 * crash (struct action). Any thread may call these functions. */
#ifndef DEV_OBSERVER_H
#define DEV_OBSERVER_H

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
/* Returns the descriptor of the channel to which the members write. */
int observer_channel(const struct observer *o);
/* Reports an action to the thread. The report goes through the channel, so viewers see it in the
 * correct order relative to the members' inputs. For ACTION_CUT and ACTION_RESTORE, the thread also
 * cuts or restores the link between the two members. */
void observer_announce(const struct observer *o, struct action action);

/* Adds a viewer, whose first update describes the cluster's current state. Returns NULL if there
 * are too many viewers. */
struct viewer *observer_add_viewer(struct observer *o);
/* Moves the viewer's new updates to *out, as JSON Lines. It adds a last line that contains only the
 * current time. Returns false if the viewer has fallen too far behind. */
bool observer_read(struct observer *o, struct viewer *v, struct bytes *out);
void observer_remove_viewer(struct observer *o, struct viewer *v);

#endif
