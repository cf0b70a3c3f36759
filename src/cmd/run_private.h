/* run_private.h -- the state of the main thread, which run.c and run_reports.c share. */
#ifndef CMD_RUN_PRIVATE_H
#define CMD_RUN_PRIVATE_H

#include "cmd/apis.h"
#include "cmd/run.h"
#include "cmd/security_files.h"
#include "server/join/join.h"

struct run {
    const struct options *options;
    struct start_survey *survey;
    struct join_request join;
    struct join_poll poll;
    struct service_invitation invitation;
    bool new_cluster; /* this run has created the cluster, and does not listen yet */
    struct security_files files;
    char peer_url[sizeof "https://" + ADDRESS_MAX];
    bool has_reported_ready, has_reported_contact;
    bool has_reported_admission;
    bool had_users; /* when it did */
    bool has_reported_administrators;
    raft_index log_last_at_start;
    uint64_t resets_due_ms;       /* when report_resets next looks */
    uint64_t tokens_due_ms;       /* when report_tokens next looks */
    uint64_t peer_names_due_ms;   /* when follow_peer_names next acts */
    char saved_peer[ADDRESS_MAX]; /* the configured address that follow_peer_url has last saved */
    struct datadir *datadir;
    struct node *node;
    struct apis *apis;
    char state[64]; /* as reported to the service manager */
};

/* Call these before clients are served, once they are, and then several times a second. */
void run_report_opening(struct run *r);
void run_report_admission(struct run *r);
void run_report_changes(struct run *r);

#endif
