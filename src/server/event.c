#include "server/event.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/logger.h"
#include "server/limits.h"

#define PEER_MAX 24
#define PART_MAX (ADDRESS_MAX + 48)

/* The member's name, or its id where that is unknown. */
static const char *peer_text(const struct event_names *names, raft_id id, char out[PEER_MAX])
{
    const struct member *m = names != NULL && names->members != NULL ? member_find(names->members, id) : NULL;

    snprintf(out, PEER_MAX, "%llu", (unsigned long long)id);
    return m != NULL ? m->name : out;
}

/* Writes key="Node at ADDR [State]" and a space; nothing without names. */
static const char *node_text(const struct event_names *names, const char *key, const char *state, char out[PART_MAX])
{
    out[0] = '\0';
    if (names != NULL)
        snprintf(out, PART_MAX, "%s=\"Node at %s [%s]\" ", key, names->self, state);
    return out;
}

[[gnu::format(printf, 4, 5)]]
static enum log_level say(char *out, size_t size, enum log_level level, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(out, size, format, args);
    va_end(args);
    return level;
}

enum log_level event_format(const struct raft_event *e, const struct event_names *names, char *out, size_t size)
{
    unsigned long long term = e->term, index = e->index;
    char room[PEER_MAX], part[PART_MAX] = "";
    const char *peer = peer_text(names, e->peer, room);

    switch (e->type) {
    case RAFT_EVENT_FOLLOWER:
        return say(out, size, LOG_LEVEL_INFO, "entering follower state: %sterm=%llu leader=%s",
                   node_text(names, "follower", "Follower", part), term, peer);
    case RAFT_EVENT_CANDIDATE:
        return say(out, size, LOG_LEVEL_INFO, "entering candidate state: %sterm=%llu",
                   node_text(names, "node", "Candidate", part), term);
    case RAFT_EVENT_LEADER:
        return say(out, size, LOG_LEVEL_INFO, "entering leader state: %sterm=%llu last-index=%llu",
                   node_text(names, "leader", "Leader", part), term, index);
    case RAFT_EVENT_PRECANDIDATE:
        return say(out, size, LOG_LEVEL_WARN, "heartbeat timeout reached, starting election: term=%llu last-leader=%s",
                   term, peer);
    case RAFT_EVENT_VOTED:
        return say(out, size, LOG_LEVEL_DEBUG, "vote granted: from=%s term=%llu tally=%llu", peer, term,
                   (unsigned long long)e->votes);
    case RAFT_EVENT_NO_QUORUM:
        return say(out, size, LOG_LEVEL_WARN, "stepping down, no quorum answers: term=%llu", term);
    case RAFT_EVENT_DISK_HANGS:
        return say(out, size, LOG_LEVEL_ERROR, "stepping down, the disk does not answer: term=%llu", term);
    case RAFT_EVENT_GRANTED:
        return say(out, size, LOG_LEVEL_DEBUG, "vote granted: to=%s term=%llu", peer, term);
    case RAFT_EVENT_REFUSED:
        return say(out, size, LOG_LEVEL_DEBUG, "vote refused: to=%s term=%llu", peer, term);
    case RAFT_EVENT_TRUNCATED:
        return say(out, size, LOG_LEVEL_WARN, "log truncated: from=%llu leader=%s term=%llu", index, peer, term);
    case RAFT_EVENT_CONFIG:
        return say(out, size, LOG_LEVEL_INFO, "updating configuration: index=%llu term=%llu", index, term);
    case RAFT_EVENT_PEER:
        return say(out, size, LOG_LEVEL_INFO, "added peer, starting replication: peer=%s next=%llu", peer, index + 1);
    case RAFT_EVENT_PROBE:
        return say(out, size, LOG_LEVEL_WARN, "appendEntries rejected, sending older logs: peer=%s next=%llu", peer,
                   index + 1);
    case RAFT_EVENT_RETRY:
        return say(out, size, LOG_LEVEL_DEBUG, "peer not reached, comparing logs again: peer=%s next=%llu", peer,
                   index + 1);
    case RAFT_EVENT_MISSING:
        if (names != NULL)
            snprintf(part, sizeof part, " last-index=%llu", (unsigned long long)names->last);
        return say(out, size, LOG_LEVEL_WARN,
                   "failed to get previous log: previous-index=%llu%s error=\"log not found\"", index, part);
    case RAFT_EVENT_REPLICATE:
        return say(out, size, LOG_LEVEL_INFO, "pipelining replication: peer=%s match=%llu", peer, index);
    case RAFT_EVENT_SNAPSHOT:
        return say(out, size, LOG_LEVEL_INFO, "peer needs a snapshot: peer=%s first-index=%llu", peer, index);
    case RAFT_EVENT_TRANSFER:
        return say(out, size, LOG_LEVEL_INFO, "leadership transfer: to=%s term=%llu", peer, term);
    case RAFT_EVENT_TIMEOUT_NOW:
        return say(out, size, LOG_LEVEL_INFO, "leadership offered: from=%s term=%llu", peer, term);
    case RAFT_EVENT_INSTALLED:
        return say(out, size, LOG_LEVEL_INFO, "installed snapshot: index=%llu leader=%s", index, peer);
    case RAFT_EVENT_FORGOT:
        return say(out, size, LOG_LEVEL_ERROR,
                   "a member runs on an older copy of its DATADIR, and is not counted: peer=%s acknowledged=%llu", peer,
                   index);
    }
    return say(out, size, LOG_LEVEL_WARN, "unknown event: type=%d", (int)e->type);
}

void event_servers(const struct members *m, char *out, size_t size)
{
    size_t used = 1;

    snprintf(out, size, "[");
    for (unsigned i = 0; i < m->count && used < size; i++)
        used += (size_t)snprintf(out + used, size - used, "%s{%s %s %s}", i > 0 ? " " : "",
                                 m->list[i].role == RAFT_VOTER ? "Voter" : "Learner", m->list[i].name, m->list[i].peer);
    if (used < size)
        snprintf(out + used, size - used, "]");
}

/* The first member that differs, and hashicorp/raft's name for the reconfiguration. */
static const char *command_of(const struct members *now, const struct members *next, const struct member **subject)
{
    for (unsigned i = 0; i < next->count; i++) {
        const struct member *before = member_find(now, next->list[i].id);

        *subject = &next->list[i];
        if (before == NULL)
            return "AddStaging";
        if (before->role != (*subject)->role)
            return before->role == RAFT_LEARNER ? "Promote" : "DemoteVoter";
        if (strcmp(before->peer, (*subject)->peer) != 0 || strcmp(before->client, (*subject)->client) != 0)
            return "UpdateAddress";
    }
    for (unsigned i = 0; i < now->count; i++) {
        *subject = &now->list[i];
        if (member_find(next, (*subject)->id) == NULL)
            return "RemoveServer";
    }
    return "Change";
}

/* The line of the reconfiguration has names alone, so it does not show that an id has changed. */
static void log_successions(const struct members *now, const struct members *next)
{
    for (const struct member *old = now->list; old < now->list + now->count; old++)
        for (const struct member *m = next->list; m < next->list + next->count; m++)
            if (m->id != old->id && strcmp(m->name, old->name) == 0 && !member_is_expected(old))
                log_warn("a member is replaced by a new one with its name: name=%s old-id=%llu", m->name,
                         (unsigned long long)old->id);
}

void event_log_reconfig(const struct members *now, const struct members *next, raft_index index)
{
    const struct member *subject = NULL;
    const char *command = command_of(now, next, &subject);
    char servers[EVENT_SERVERS_MAX];

    log_successions(now, next);
    event_servers(next, servers, sizeof servers);
    log_info("updating configuration: command=%s server-id=%s server-addr=%s index=%llu servers=\"%s\"", command,
             subject != NULL ? subject->name : "", subject != NULL ? subject->peer : "", (unsigned long long)index,
             servers);
}
