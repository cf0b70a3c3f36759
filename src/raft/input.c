/* input.c -- the tap for a member's inputs, and their replay. */
#include "raft/input.h"
#include "raft/core.h"

void raft_listen(struct raft *r, raft_tap *tap, void *context)
{
    r->tap = tap;
    r->tap_context = context;
}

/* Only the return value of raft_sending is used. Return values follow from the state, so a replay
 * that compares states also covers them. */
bool raft_repeat(struct raft *r, const struct raft_input *in)
{
    struct raft_taken taken;
    struct raft_write write;
    raft_index first, last;

    switch (in->verb) {
    case RAFT_DO_TICK:
        raft_tick(r, in->now);
        break;
    case RAFT_DO_RECEIVE:
        raft_receive(r, in->now, in->message, &taken);
        break;
    case RAFT_DO_PROPOSE:
        (void)raft_propose(r, in->now, (enum raft_entry_type)in->entry_type, in->config);
        break;
    case RAFT_DO_READ:
        (void)raft_read(r, in->now);
        break;
    case RAFT_DO_TRANSFER:
        raft_transfer(r, in->now, in->peer);
        break;
    case RAFT_DO_SET_FULL:
        raft_set_full(r, in->full != 0);
        break;
    case RAFT_DO_LINK_LOST:
        raft_link_lost(r, in->now, in->peer);
        break;
    case RAFT_DO_OFFERED:
        (void)raft_offered(r, in->now, in->peer, in->term, in->pos);
        break;
    case RAFT_DO_NEXT_WRITE:
        raft_next_write(r, in->now, &write);
        break;
    case RAFT_DO_NEXT_APPLY:
        raft_next_apply(r, &first, &last);
        break;
    case RAFT_DO_SENDING:
        return raft_sending(r, in->now, in->message, (uint32_t)in->bytes);
    case RAFT_DO_UNREACHABLE:
        raft_unreachable(r, in->now, in->peer);
        break;
    case RAFT_DO_WROTE:
        raft_wrote(r, in->now, in->write);
        break;
    case RAFT_DO_WRITE_FAILED:
        raft_write_failed(r, in->now);
        break;
    case RAFT_DO_APPLIED:
        raft_applied(r, in->now, in->index);
        break;
    case RAFT_DO_INSTALLED:
        raft_installed(r, in->now, in->pos, in->config, in->index);
        break;
    case RAFT_DO_COMPACT:
        raft_compact(r, in->index, in->keep_max);
        break;
    case RAFT_DO_BUMPED:
        raft_bumped(r, in->now, in->index);
        break;
    case RAFT_DO_LONG_WRITE:
        raft_long_write(r, in->more_ms);
        break;
    case RAFT_DO_CONTACT:
        raft_contact(r, in->now, in->peer);
        break;
    case RAFT_DO_NOTHING:
    case RAFT_VERB_END:
        break;
    }
    return true;
}
