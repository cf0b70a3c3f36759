#include "ctl/members/member_poll.h"

#include "ctl/client/fields.h"

struct member_address member_poll_address(const json_t *member)
{
    return (struct member_address){.address = field_text(member, "client"), .tls = field_is_true(member, "tls")};
}

json_t *member_poll_ask(struct client *client, const json_t *member, const char *path, uint64_t limit_ms)
{
    const struct http_request get = {.path = path, .limit_ms = limit_ms};

    if (!field_has_text(member, "client")) {
        http_fail(&client->response, CONTACT_NOT_SENT, "it has not joined yet");
        return NULL;
    }
    client_request_member(client, member_poll_address(member), &get);
    if (client->response.status != HTTP_OK)
        return NULL;
    return fields_parse(&client->body);
}

static const char *explain_other_server(const json_t *members, const json_t *status)
{
    for (size_t i = 0; i < json_array_size(members); i++)
        if (field_number(json_array_get(members, i), "id") == field_number(status, "id"))
            return "its client address leads to another member";
    return "another server responds at its address";
}

void member_poll_add_status(struct client *client, const json_t *members, json_t *member)
{
    const struct http_response *response = &client->response;
    json_auto_t *status = member_poll_ask(client, member, "/status", client_probe_ms(client));

    /* A member that has lost its data may run again, even as the leader of a cluster of its own. */
    if (status != NULL && field_number(status, "id") != field_number(member, "id"))
        json_object_set_new(member, "error", json_string(explain_other_server(members, status)));
    else if (status != NULL)
        json_object_set(member, "status", status);
    else if (response->contact == CONTACT_UNUSABLE || response->status >= HTTP_BAD_REQUEST)
        json_object_set_new(member, "error", json_string(response->why.text));
    else
        json_object_set_new(member, "error", json_string(MEMBER_POLL_NO_RESPONSE));
}

/* A follower says "active" of itself alone, so only the leader says it of the leader. */
bool member_poll_is_from_leader(const json_t *cluster)
{
    const json_t *members = json_object_get(cluster, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (field_number(member, "id") == field_number(cluster, "leader_id") && field_is_true(member, "active"))
            return true;
    }
    return false;
}
