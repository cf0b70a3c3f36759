/* peer_names.h -- keeps the other members' host names resolved, and reports failing look-ups.
 * Followers rarely connect to each other, but need each other's addresses when the leader fails. */
#ifndef CMD_PEER_NAMES_H
#define CMD_PEER_NAMES_H

struct node;

/* Call it every PEER_NAMES_POLL_MS. It does not wait for a name server. */
void peer_names_refresh(struct node *node);

#endif
