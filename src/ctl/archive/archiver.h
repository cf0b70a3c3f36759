/* archiver.h -- the parts of raftctl archive, which archive.c runs in one loop.
 *
 * The main process never waits for the network. Child processes receive the watch, download a
 * base backup, and run -command, so none of these delays another. The directory is the only durable
 * state: after any failure, a part waits, and then continues as a new archiver would. */
#ifndef CTL_ARCHIVE_ARCHIVER_H
#define CTL_ARCHIVE_ARCHIVER_H

#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/err.h"
#include "ctl/archive/change_writer.h"
#include "ctl/archive/retry.h"
#include "ctl/archive/uploads.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/client/client.h"

/* ---- continuity.c: whether the cluster still has the history that the archive has ---- */

enum continuity {
    CONTINUITY_PRESUMED, /* the archive's last change is in the history, or is too old for it */
    CONTINUITY_BROKEN,   /* in the cluster's history, another change is the last */
    CONTINUITY_BEHIND,   /* the server's cluster has not reached the archive's revision */
    /* The next two leave it open; client->response says why. */
    CONTINUITY_REFUSED,
    CONTINUITY_UNAVAILABLE
};
/* It waits for the network. The writer's file must be open, and have no unfinished revision. */
enum continuity continuity_check(const struct change_writer *w, struct client *client);

/* ---- change_stream.c: from the watch to the change files ---- */

struct watch_report;

struct change_stream {
    struct client *client;
    struct change_writer writer;
    uint64_t every_ms;
    bool closes_idle_files; /* the caller sets it if files are uploaded */
    uint64_t idle_ms;       /* when the last file without changes was closed, by clock_now_ms */

    pid_t child; /* receives the watch; 0: none */
    int pipe;    /* from the child; -1: none */
    struct watch_report *report;
    struct bytes line;                      /* the beginning of a line */
    struct bytes texts;                     /* the strings of a parsed line */
    bool is_in_change;                      /* the writer has the beginning of a long change */
    bool has_begun;                         /* the watch's first line has been accepted */
    bool must_restart;                      /* the watch is of no further use */
    bool has_watched;                       /* a watch has begun since the start */
    bool needs_series;                      /* the next watch begins a new series */
    uint64_t servers_behind;                /* a bit for each server that is behind the archive */
    unsigned refusals;                      /* consecutive servers that have refused the request */
    uint64_t watch_ms, flush_ms, rotate_ms; /* when each is due, by clock_now_ms */
    struct why problem, write_problem;      /* the last messages about the watch and the disk */

    /* The cluster's revision and time, from the current watch. 0: not yet known. */
    uint64_t revision, time_ms;
    /* States of the users (auth_state_of), or 0: the last one from any watch, and the last one to
     * which no recorded step leads. The first after the archiver's start counts as such. */
    struct {
        uint64_t last, after_gap;
    } users;
};

void change_stream_init(struct change_stream *s, struct client *client, struct catalogue *catalogue, uint64_t every_ms);
/* Reads from s->pipe, which must be readable. */
void change_stream_receive(struct change_stream *s);
/* Does what is due. Exits if every server refuses the first watch. */
void change_stream_tend(struct change_stream *s);
/* Returns whether the open change file continues `period`, which may be NULL. */
bool change_stream_continues(const struct change_stream *s, const struct period *period);
/* Ends the watch, closes the change file, and frees all memory. */
void change_stream_stop(struct change_stream *s);

/* ---- bases.c: takes a base backup when one is due ---- */

struct bases {
    struct client *client;
    struct catalogue *catalogue;
    const struct uploads *uploads;
    pid_t child;       /* downloads a base backup; 0: none */
    unsigned failures; /* since the last success */
    struct backoff retry;
    bool lacks_space;     /* the last download did not fit */
    bool is_further_base; /* the running download's period already has a base backup */
    struct backoff pause; /* limits the rate of such downloads */
    uint64_t refresh_ms;  /* the earliest refresh of an unchanged store, by clock_now_ms */
    /* The last users.after_gap that a base backup, or the running download, covers. */
    uint64_t saved_users_state, pending_users_state;
};

/* Removes what an interrupted download has left. */
void bases_init(struct bases *b, struct client *client, struct catalogue *catalogue, const struct uploads *uploads);
/* Returns whether a download has just succeeded, so that the catalogue must be read again. */
bool bases_collect(struct bases *b);
/* `newest` is the newest period of the archive, or NULL. */
void bases_tend(struct bases *b, const struct change_stream *s, const struct period *newest);
void bases_stop(struct bases *b);

/* ---- metrics.c: the metrics file ---- */

struct archive_metrics {
    struct archive_point newest; /* the newest moment that can be rebuilt; all zeros: none */
    uint64_t oldest_revision;
    uint64_t oldest_ms, base_ms; /* the times of the oldest moment and the newest base backup */
    uint64_t gaps, base_failures;
    uint64_t uploads_waiting;
    uint64_t oldest_waiting_ms; /* the time of the oldest of those files; 0: there is none */

    /* The newest base backup that a proof has confirmed, and when that proof ended, by the
     * archiver's wall clock. All zeros: there is none. */
    struct archive_point proven;
    uint64_t proof_ms;
    /* The revision at which a proof has found a difference or a corrupt file, or 0. */
    uint64_t disproved_revision;
};
enum err archive_metrics_write(const char *directory, const struct archive_metrics *m, struct why *why);

#endif
