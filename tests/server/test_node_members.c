/* Whole nodes: bootstrap, joining, removal, leadership transfer, invitations. */
#include <stdio.h>
#include <string.h>

#include "../net/loopback.h"
#include "../store/store_test.h"
#include "../suite.h"
#include "base/clock.h"
#include "node_test.h"
#include "server/join/join.h"
#include "server/state/shared.h"

/* A crash between the first entry and the identity: the cluster does not exist, and the next start
 * deletes the files. */
START_TEST(an_interrupted_bootstrap_is_none)
{
    struct server *s = NULL;
    struct identity fresh;
    struct why why = {};

    begin_test();
    s = new_server(0);
    fresh = *datadir_identity(s->datadir);
    ck_assert_int_eq(node_bootstrap(&s->options, "", s->datadir, &why), 0);
    /* as if the identity had not been written */
    ck_assert_int_eq(datadir_save(s->datadir, &fresh, &why), 0);
    ck_assert_uint_eq(datadir_identity(s->datadir)->joined, 0);
    /* As main does with such a directory. */
    ck_assert_int_eq(datadir_wipe(s->datadir, &fresh, &why), 0);

    bootstrap(s);
    set_until_accepted(s, "k", "v");
    ck_assert_uint_eq(datadir_identity(s->datadir)->joined, 1);
    close_server(s);
    end_test();
}
END_TEST

/* It was added, but stopped before it had saved that. Another attempt with the same id does not add
 * a second member. */
START_TEST(an_interrupted_join_is_resumed)
{
    struct service_reconfig reconfig = {.id = 102, .name = "s1"};
    struct server *s = NULL;
    struct why why = {};
    uint64_t until = 0;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    s = new_server(1);
    open_node(s);
    ck_assert_int_eq(set(s, "k", "w"), SERVICE_NO_LEADER); /* not a member, so it was not applied */
    memcpy(reconfig.client, s->options.client, sizeof reconfig.client);
    memcpy(reconfig.peer, s->options.peer, sizeof reconfig.peer);
    service_reconfigure(servers[0].node, &reconfig, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    close_server(s);

    ck_assert_int_eq(datadir_open(temp_path("s1"), "test", &s->datadir, &why), 0);
    ck_assert_uint_eq(datadir_identity(s->datadir)->joined, 0);
    open_node(s);
    service_reconfigure(servers[0].node, &reconfig, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    ck_assert(!result.created);
    ck_assert_uint_eq(reconfig.id, 102);
    ck_assert_int_eq(node_joined(s->node, reconfig.cluster, result.stamp.index, &why), 0);
    for (until = clock_now_ms() + TIMEOUT_MS; voters_of(s) < 2 && clock_now_ms() < until;)
        sleep_ms(5);
    ck_assert_uint_eq(voters_of(s), 2);
    ck_assert_value(s, "k", "v");
    close_server(&servers[0]);
    close_server(s);
    end_test();
}
END_TEST

/* The port for members of a follower redirects to the leader. */
START_TEST(a_server_joins_through_any_member)
{
    struct join_request request = {.id = 103, .name = "s2", .options = &servers[2].options};
    struct identity joined = {};
    char targets[2 * ADDRESS_MAX];
    struct why why = {};

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    join(&servers[0], new_server(1));
    while (leader_of(&servers[1]) == 0)
        sleep_ms(5);
    open_node(new_server(2));
    /* the first address does not respond */
    snprintf(targets, sizeof targets, "127.0.0.1:1,%s", servers[1].options.peer);
    request.targets = targets;
    servers[2].options.join_timeout_ms = TIMEOUT_MS;
    servers[2].options.profile = PROFILE_BALSA;
    ck_assert_msg(join_run(&request, &joined, &why) == 0, "%s", why.text);
    ck_assert_int_eq(node_joined(servers[2].node, joined.cluster, joined.joined, &why), 0);
    ck_assert_value(&servers[2], "k", "v");
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* All that a member of this profile answers at its port for members. */
static const char *response_to(enum profile profile, const char *request)
{
    static char response[1024];
    struct address at;
    size_t size = 0, got = 0;
    int fd = -1;
    enum err err;

    begin_test();
    new_server(0)->options.profile = profile;
    bootstrap(&servers[0]);
    ck_assert_int_eq(address_parse(servers[0].options.peer, &at), 0);
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &fd), 0);
    loopback_send_text(fd, request);
    while ((err = socket_read_some(fd, response + size, sizeof response - 1 - size, socket_wait_for(WAIT, -1), &got)) ==
           0)
        size += got;
    ck_assert_int_eq(err, ERR_CLOSED);
    response[size] = '\0';
    socket_close(fd);
    close_server(&servers[0]);
    end_test();
    return response;
}

START_TEST(http_is_redirected_to_the_client_port_by_its_first_line)
{
    const char *response = response_to(PROFILE_RAFTD, "POST /join?x=1 HTTP/1.1\r\n"),
               *body = strstr(response, "\r\n\r\n");
    char line[2 * ADDRESS_MAX];

    ck_assert_ptr_eq(strstr(response, "HTTP/1.1 307 Temporary Redirect\r\n"), response);
    snprintf(line, sizeof line, "\r\nLocation: http://%s/join?x=1\r\n", servers[0].options.client);
    ck_assert_ptr_nonnull(strstr(response, line));
    ck_assert_ptr_nonnull(body);
    snprintf(line, sizeof line, "\r\nContent-Length: %zu\r\nConnection: close\r\n", strlen(body + 4));
    ck_assert_ptr_nonnull(strstr(response, line));
    ck_assert_int_eq(body[strlen(body) - 1], '\n');
}
END_TEST

START_TEST(an_incomplete_request_is_closed_without_a_response)
{
    ck_assert_str_eq(response_to(PROFILE_BALSA, "POST /cluster/members HTTP/1.1\r\nContent-Length: 3\r\n\r\n{}"), "");
}
END_TEST

START_TEST(the_port_for_members_adds_no_server_without_its_id)
{
    const char *response = response_to(PROFILE_BALSA, "POST /cluster/members HTTP/1.1\r\nContent-Length: 24\r\n\r\n"
                                                      "{\"client\":\"127.0.0.1:1\"}");

    ck_assert_ptr_eq(strstr(response, "HTTP/1.1 400 "), response);
    ck_assert_ptr_nonnull(strstr(response, "must contain a member id"));
}
END_TEST

/* A rolling replacement waits for that before it removes another voter. */
START_TEST(a_server_that_joined_is_ready_once_it_has_its_vote)
{
    uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct why why = {};

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    join(&servers[0], new_server(1));
    while (!service_allows(servers[1].node, USE_READYZ, &why) && clock_now_ms() < until)
        sleep_ms(1);
    ck_assert_msg(clock_now_ms() < until, "%s", why.text);
    ck_assert_uint_eq(voters_of(&servers[1]), 2);
    for (unsigned i = 0; i < 2; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(a_join_ends)
{
    static struct options o = {.client = "a:1", .peer = "a:2", .join_timeout_ms = 250};
    struct join_request request = {.targets = "127.0.0.1:1", .id = 9, .name = "n", .options = &o};
    struct identity joined = {};
    struct why why = {};

    begin_test();
    ck_assert_int_eq(join_run(&request, &joined, &why), ERR_TIMEOUT);
    ck_assert_ptr_nonnull(strstr(why.text, "127.0.0.1:1"));
    o.join_timeout_ms = 30000;
    sigset_t term;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &term, NULL);
    raise(SIGTERM);
    ck_assert_int_eq(join_run(&request, &joined, &why), ERR_STOPPED);
    ck_assert_int_eq(sigwaitinfo(&term, NULL), SIGTERM);
    pthread_sigmask(SIG_UNBLOCK, &term, NULL);
    request.targets = "nonsense";
    ck_assert_int_eq(join_run(&request, &joined, &why), ERR_INVALID);
    end_test();
}
END_TEST

START_TEST(an_attempt_that_is_cut_short_does_not_hide_an_earlier_error)
{
    struct address closed, silent;
    int ended = loopback_listen(&closed), listener = loopback_listen(&silent);
    char targets[64];
    static struct options o = {.client = "a:1", .peer = "a:2", .join_timeout_ms = 300};
    struct join_request request = {.targets = targets, .id = 9, .name = "n", .options = &o};
    struct identity joined = {};
    struct why why = {};

    begin_test();
    socket_close(ended);
    snprintf(targets, sizeof targets, "127.0.0.1:%u,127.0.0.1:%u", (unsigned)closed.port, (unsigned)silent.port);
    ck_assert_int_eq(join_run(&request, &joined, &why), ERR_TIMEOUT);
    ck_assert_msg(strstr(why.text, err_text(ERR_UNREACHABLE)) != NULL, "%s", why.text);
    request.targets = strchr(targets, ',') + 1; /* there is no earlier error */
    ck_assert_int_eq(join_run(&request, &joined, &why), ERR_TIMEOUT);
    ck_assert_msg(strstr(why.text, err_text(ERR_TIMEOUT)) != NULL, "%s", why.text);
    socket_close(listener);
    end_test();
}
END_TEST

static void *write_once(void *data)
{
    struct service_write w = {.op = SERVICE_SET, .key = view_of_text("k"), .value = view_of_text("v")};
    struct service_result *r = data;

    service_write(servers[0].node, &w, TIMEOUT_MS, r);
    return NULL;
}

/* Members that do not know the next leader yet still redirect clients to this one. */
START_TEST(a_leader_that_leaves_redirects_clients)
{
    struct service_result late;
    struct shared *s = NULL;
    pthread_t thread;

    start_three();
    s = node_lock(servers[0].node);
    s->lifecycle.is_transferring = true; /* until there is another leader */
    node_unlock(servers[0].node, &s);
    pthread_create(&thread, NULL, write_once, &late);

    ck_assert(node_transfer_leadership(servers[0].node, TIMEOUT_MS));

    pthread_join(thread, NULL);
    ck_assert_int_eq(late.code, SERVICE_NOT_LEADER);
    ck_assert_str_ne(late.stamp.leader, "s0");
    ck_assert_str_ne(late.stamp.leader, "");
    node_drain(servers[0].node, TIMEOUT_MS);
    ck_assert_int_eq(set(&servers[0], "k", "v"), SERVICE_STOPPING);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(leadership_is_transferred_to_the_named_member)
{
    start_three();

    service_transfer(servers[0].node, "s2", TIMEOUT_MS, &result);

    ck_assert_int_eq(result.code, SERVICE_OK);
    ck_assert_ptr_eq(find_leader(), &servers[2]);
    service_transfer(servers[2].node, "nobody", TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_NOT_FOUND);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* A new member may not have answered the leader yet, so a known address alone could be that of a
 * lost member. */
START_TEST(adding_a_member_twice_is_no_conflict)
{
    struct service_reconfig by_id = {.id = 102, .name = "s1"}, by_address = {};

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    open_node(new_server(1)); /* it refuses members until it knows that it is one */
    memcpy(by_id.client, servers[1].options.client, sizeof by_id.client);
    memcpy(by_id.peer, servers[1].options.peer, sizeof by_id.peer);
    memcpy(by_address.peer, servers[1].options.peer, sizeof by_address.peer);
    service_reconfigure(servers[0].node, &by_id, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    service_reconfigure(servers[0].node, &by_address, TIMEOUT_MS, &result);
    ck_assert_msg(result.code == SERVICE_OK, "%s", result.text);
    ck_assert(!result.created);
    ck_assert_uint_eq(by_address.id, 102);
    for (unsigned i = 0; i < 2; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* Members would refuse its connections, and it would count as unreachable. */
START_TEST(a_server_with_another_secret_is_made_no_member)
{
    struct service_reconfig reconfig = {.id = 102, .name = "s1"};

    begin_test();
    new_server(0)->secret.count = 1;
    bootstrap(&servers[0]);
    set_until_accepted(&servers[0], "k", "v");
    open_node(new_server(1));
    memcpy(reconfig.client, servers[1].options.client, sizeof reconfig.client);
    memcpy(reconfig.peer, servers[1].options.peer, sizeof reconfig.peer);
    service_reconfigure(servers[0].node, &reconfig, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_CONFLICT);
    ck_assert_ptr_nonnull(strstr(result.text, "secret"));
    ck_assert_ptr_null(membership_find(&servers[0].node->shared.membership, 102));
    for (unsigned i = 0; i < 2; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(members_tell_each_other_about_themselves)
{
    uint64_t until = clock_now_ms() + TIMEOUT_MS;

    begin_test();
    new_server(0)->options.tls_cert = "certificate";
    bootstrap(&servers[0]);
    set_until_accepted(&servers[0], "k", "v");
    new_server(1);
    join(&servers[0], &servers[1]);
    for (unsigned i = 0; i < 2; i++) {
        struct service_cluster cluster = {};

        while ((cluster.count < 2 || cluster.members[1 - i].version[0] == '\0') && clock_now_ms() < until) {
            service_cluster(servers[i].node, &cluster);
            sleep_ms(1);
        }
        for (unsigned j = 0; j < 2; j++) {
            ck_assert_str_eq(cluster.members[j].version, PACKAGE_VERSION);
            ck_assert(cluster.members[j].tls == (j == 0));
        }
        service_stamp(servers[i].node, &result.stamp);
        ck_assert_str_eq(result.stamp.leader, "s0");
        ck_assert(result.stamp.leader_tls);
    }
    for (unsigned i = 0; i < 2; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(a_write_waits_for_a_leader)
{
    struct service_write w = {.op = SERVICE_SET, .key = view_of_text("k"), .value = view_of_text("v")};
    uint64_t until = clock_now_ms() + TIMEOUT_MS, began = 0;
    struct service_cluster cluster;

    start_three();
    for (unsigned i = 1; i < 3; i++)
        close_server(&servers[i]);
    while (leader_of(&servers[0]) != 0 && clock_now_ms() < until)
        sleep_ms(5);
    began = clock_now_ms();
    service_write(servers[0].node, &w, 400, &result);
    ck_assert_int_eq(result.code, SERVICE_NO_LEADER);
    ck_assert_uint_ge(clock_now_ms() - began, 400);
    /* the others may have sent something just before they stopped */
    while (clock_now_ms() < began + 4 * ELECTION_MS)
        sleep_ms(5);
    service_cluster(servers[0].node, &cluster);
    for (unsigned i = 0; i < 3; i++)
        ck_assert(cluster.members[i].active == (cluster.members[i].id == 101));
    ck_assert_int_ge(cluster.members[1].last_contact_ms, 3 * ELECTION_MS);
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(a_removed_member_is_told)
{
    start_three();
    ck_assert_int_eq(remove_member(&servers[0], "s2"), SERVICE_OK);
    ck_assert_int_eq(await_news(&servers[2]), NODE_REMOVED);
    close_server(&servers[2]);

    set_until_accepted(&servers[0], "k", "v");
    ck_assert_uint_eq(voters_of(&servers[0]), 2);
    ck_assert_int_eq(remove_member(&servers[0], "s2"), SERVICE_OK); /* the same again succeeds */
    ck_assert_int_eq(remove_member(&servers[0], "nobody"), SERVICE_NOT_FOUND);
    for (unsigned i = 0; i < 2; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* It was stopped when it was removed: the others tell it when it asks for their votes. */
START_TEST(a_member_removed_while_stopped_is_told_at_its_start)
{
    start_three();
    close_server(&servers[2]);
    ck_assert_int_eq(remove_member(&servers[0], "103"), SERVICE_OK); /* by its id */

    ck_assert_int_eq(datadir_open(temp_path("s2"), "test", &servers[2].datadir, NULL), 0);
    open_node(&servers[2]);
    ck_assert_int_eq(await_news(&servers[2]), NODE_REMOVED);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(a_leader_can_remove_itself)
{
    struct server *leader = NULL;

    start_three();
    ck_assert_int_eq(remove_member(&servers[0], "s0"), SERVICE_OK);
    ck_assert_int_eq(await_news(&servers[0]), NODE_REMOVED);
    close_server(&servers[0]);
    leader = find_leader();
    set_until_accepted(leader, "k", "v");
    ck_assert_uint_eq(voters_of(leader), 2);
    for (unsigned i = 1; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* The only other voter is quarantined, which the leader does not know yet. That voter transfers
 * leadership back, and redirects the removal to the leader. */
START_TEST(a_leader_without_a_working_successor_refuses_its_removal)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct shared *s = NULL;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "first", "1");
    join(&servers[0], new_server(1));
    while (voters_of(&servers[0]) < 2 && clock_now_ms() < until)
        sleep_ms(5);
    set_until_accepted(&servers[0], "second", "2");
    s = node_lock(servers[1].node);
    integrity_quarantine(s, "test");
    peer_slot(s, 101)->reported.report_at = RAFT_NEVER;
    node_unlock(servers[1].node, &s);

    /* NO_LEADER: the request has reached the successor during its transfer. */
    if (remove_member(&servers[0], "s0") != SERVICE_NO_LEADER)
        ck_assert_int_eq(result.code, SERVICE_CONFLICT);
    ck_assert_uint_eq(voters_of(&servers[0]), 2);
    for (unsigned i = 0; i < 2; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(an_empty_server_accepts_an_invitation)
{
    uint64_t self = 0;
    struct why failure;
    struct service_invitation invitation;

    begin_test();
    bootstrap(new_server(0));
    ck_assert_int_eq(invite(&servers[0], 4711, "127.0.0.1:4001", &self), SERVICE_OK);
    ck_assert_uint_eq(self, 101);
    /* It could lose data. */
    ck_assert_int_eq(set(&servers[0], "k", "v"), SERVICE_STOPPING);
    /* One at a time. */
    ck_assert_int_eq(invite(&servers[0], 4712, "127.0.0.1:4002", &self), SERVICE_CONFLICT);

    ck_assert_int_eq(node_news(servers[0].node, &failure, &invitation), NODE_INVITED);
    ck_assert_str_eq(invitation.leader, "127.0.0.1:4001");
    ck_assert_uint_eq(invitation.cluster, 4711);
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(a_server_with_data_refuses_an_invitation)
{
    uint64_t self = 0;
    struct service_status status;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    ck_assert_int_eq(invite(&servers[0], 4711, "127.0.0.1:4001", &self), SERVICE_CONFLICT);
    ck_assert_int_eq(set(&servers[0], "k", "w"), SERVICE_OK); /* and continues */

    service_status(servers[0].node, &status);
    ck_assert_int_eq(invite(&servers[0], status.cluster, "127.0.0.1:4001", &self),
                     SERVICE_CONFLICT); /* it is in that cluster */
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* One round of the task that asks the servers of `seeds`, if it is due. */
static void seek(struct server *s, void *job, const char *seeds)
{
    struct shared *state = node_lock(s->node);
    bool due = false;

    if (state->seeds.list == NULL)
        state->seeds = (struct seeds){.list = seeds};
    due = seeker_ops.due(state, 0) <= clock_now_ms();
    if (due)
        seeker_ops.take(state, clock_now_ms(), job);
    node_unlock(s->node, &state);
    if (!due)
        return;
    seeker_ops.work(job);
    state = node_lock(s->node);
    seeker_ops.done(state, clock_now_ms(), job);
    node_unlock(s->node, &state);
}

/* As after a restart of containers: all addresses that the members know are wrong, but each member
 * was started with addresses to ask. One of the two is a server of another cluster. */
START_TEST(members_that_all_moved_find_each_other)
{
    const struct task_context context = {.election_ms = ELECTION_MS};
    void *jobs[2] = {task_job_new(&seeker_ops, &context), task_job_new(&seeker_ops, &context)};
    uint64_t until = clock_now_ms() + TIMEOUT_MS;
    char seeds[2 * ADDRESS_MAX];
    struct identity fresh = {.id = 103, .name = "s2"};
    struct service_status other;
    struct why why = {};

    start_three();
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    new_server(2);
    ck_assert_int_eq(datadir_wipe(servers[2].datadir, &fresh, &why), 0);
    bootstrap(&servers[2]);
    reopen_at_new_port(&servers[0]);
    reopen_at_new_port(&servers[1]);
    snprintf(seeds, sizeof seeds, "%s,%s", servers[2].options.peer, servers[0].options.peer);
    while (leader_of(&servers[1]) == 0 && clock_now_ms() < until) {
        seek(&servers[1], jobs[1], seeds);
        sleep_ms(5);
    }
    ck_assert_uint_ne(leader_of(&servers[1]), 0);
    service_status(servers[2].node, &other);
    ck_assert_uint_eq(other.leader, 103);
    ck_assert_uint_eq(voters_of(&servers[2]), 1);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    for (unsigned i = 0; i < 2; i++)
        task_job_free(&seeker_ops, jobs[i]);
    end_test();
}
END_TEST

TEST_MAIN("membership", an_interrupted_bootstrap_is_none, an_interrupted_join_is_resumed,
          a_server_joins_through_any_member, http_is_redirected_to_the_client_port_by_its_first_line,
          an_incomplete_request_is_closed_without_a_response, the_port_for_members_adds_no_server_without_its_id,
          a_server_that_joined_is_ready_once_it_has_its_vote, a_join_ends,
          an_attempt_that_is_cut_short_does_not_hide_an_earlier_error, a_leader_that_leaves_redirects_clients,
          leadership_is_transferred_to_the_named_member, members_tell_each_other_about_themselves,
          a_write_waits_for_a_leader, adding_a_member_twice_is_no_conflict,
          a_server_with_another_secret_is_made_no_member, a_removed_member_is_told,
          a_member_removed_while_stopped_is_told_at_its_start, a_leader_can_remove_itself,
          a_leader_without_a_working_successor_refuses_its_removal, an_empty_server_accepts_an_invitation,
          a_server_with_data_refuses_an_invitation, members_that_all_moved_find_each_other)
