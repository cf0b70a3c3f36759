#include "server/service/service_json.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/check.h"
#include "base/err.h"
#include "base/text.h"
#include "server/service/limits.h"
#include "wire/frame.h"
#include "wire/members.h"

#define CLIENT_PORT 4001 /* the default of -port */

/* Returns false. */
static bool refuse(const char *name, const char *must, struct why *why)
{
    why_printf(why, "\"%s\" must be %s", name, must);
    return false;
}

static bool is_missing(const json_t *value)
{
    return value == NULL || json_is_null(value);
}

static bool take_text(const json_t *object, const char *name, char *out, size_t size, struct why *why)
{
    const json_t *value = json_object_get(object, name);

    if (is_missing(value))
        return true;
    if (json_is_string(value) && text_copy(out, size, view_of_text(json_string_value(value))) == 0)
        return true;
    why_printf(why, "\"%s\" must be a string of at most %zu bytes", name, size - 1);
    return false;
}

/* HOST:PORT, normalised. A host without a port gets `port`; 0: it must have one. */
static bool take_address(const json_t *object, const char *name, uint16_t port, char out[ADDRESS_MAX], struct why *why)
{
    if (!take_text(object, name, out, ADDRESS_MAX, why))
        return false;
    if (out[0] != '\0' && address_normalise(out, port, out) != 0)
        return refuse(name, "HOST:PORT", why);
    return true;
}

static bool take_id(const json_t *object, const char *name, uint64_t *out, struct why *why)
{
    const json_t *value = json_object_get(object, name);

    *out = (uint64_t)json_integer_value(value);
    if (is_missing(value))
        return true;
    if (!json_is_integer(value) || *out >= MEMBER_ID_LIMIT)
        return refuse(name, "a number from 0 to 2^53 - 1", why);
    return true;
}

bool service_json_update(const json_t *object, struct service_reconfig *out, struct why *why)
{
    char role[16] = "";

    if (!take_address(object, "client", CLIENT_PORT, out->client, why) ||
        !take_address(object, "peer", 0, out->peer, why) || !take_text(object, "role", role, sizeof role, why))
        return false;
    if (strcmp(role, "voter") == 0)
        out->role = SERVICE_ROLE_VOTER;
    if (strcmp(role, "learner") == 0)
        out->role = SERVICE_ROLE_LEARNER;
    if (role[0] != '\0' && out->role == SERVICE_ROLE_UNCHANGED)
        return refuse("role", "\"voter\" or \"learner\"", why);
    return true;
}

bool service_json_addition(const json_t *object, struct service_reconfig *out, struct why *why)
{
    const json_int_t protocol = json_integer_value(json_object_get(object, "protocol"));
    char profile[16] = "";

    if (!take_id(object, "id", &out->id, why) || !take_text(object, "name", out->name, sizeof out->name, why) ||
        !service_json_update(object, out, why) || !take_text(object, "profile", profile, sizeof profile, why) ||
        !take_text(object, "replaces", out->replaces, sizeof out->replaces, why))
        return false;
    out->profile = profile[0] != '\0' ? profile_of_name(profile) : PROFILE_RAFTD;
    if (out->id != 0) /* a server that names no version is too old */
        out->protocol = (uint64_t)MAX(protocol, 1);
    out->takes_id = out->id != 0 && json_is_true(json_object_get(object, "takes_id"));
    out->rejoins = json_is_true(json_object_get(object, "rejoin"));
    out->waits = json_is_true(json_object_get(object, "waits"));
    if (out->rejoins && out->id == 0)
        return refuse("id", "given with \"rejoin\"", why);
    if (out->profile == PROFILES)
        return refuse("profile", "the name of a profile", why);
    if (out->client[0] == '\0')
        return refuse("client", "the HOST:PORT at which clients reach the new member", why);
    return true;
}

bool service_json_join(const json_t *object, struct service_reconfig *out, struct why *why)
{
    if (!take_text(object, "name", out->name, sizeof out->name, why) ||
        !take_address(object, "connectionString", 0, out->client, why))
        return false;
    if (out->client[0] == '\0')
        return refuse("connectionString", "http://HOST:PORT of the joining server", why);
    return true;
}

bool service_json_invitation(const json_t *object, struct service_invitation *out, struct why *why)
{
    const json_t *auth = json_object_get(object, "backup_auth");

    out->required_auth = auth_mode_of_name(view_of(json_string_value(auth), json_string_length(auth)));
    out->learner = json_is_true(json_object_get(object, "learner"));
    if (!take_id(object, "cluster", &out->cluster, why) || !take_address(object, "leader", 0, out->leader, why) ||
        !take_id(object, "replaces", &out->replaces, why))
        return false;
    if (out->cluster == 0 || out->leader[0] == '\0') {
        why_printf(why, "an invitation must contain \"cluster\" and \"leader\"");
        return false;
    }
    return true;
}

bool service_json_leader(const json_t *object, char out[MEMBER_NAME_MAX], struct why *why)
{
    uint64_t id = 0;

    if (!take_text(object, "name", out, MEMBER_NAME_MAX, why) || !take_id(object, "id", &id, why))
        return false;
    if (out[0] == '\0' && id != 0)
        member_name_of_id(id, out);
    /* Probably a misspelt field: only an empty body leaves the choice to the leader. */
    if (out[0] == '\0')
        return refuse("name", "the name of the new leader", why);
    return true;
}

/* The value of "backup_auth" for a server that joins; NULL: nothing is required of it. */
static const char *required_auth_of(const struct service_status *status)
{
    return auth_mode_needs_credentials(status->required_auth) ? auth_mode_name(status->required_auth) : NULL;
}

json_t *service_json_reconfig(struct node *n, struct service_reconfig *c, struct service_result *r)
{
    const struct service_preview *o = &r->preview;
    struct service_status status;

    service_reconfigure(n, c, SERVICE_DEADLINE_MS, r);
    if (r->code == SERVICE_OK && c->dry_run)
        return json_pack("{s:o*, s:b, s:i, s:i, s:i, s:i, s:i}", "message", json_string(r->text), "changes",
                         o->reconfigures, "voters", o->voters, "learners", o->learners, "reachable", o->reachable,
                         "quorum", o->quorum, "can_lose", o->can_lose);
    if (r->code == SERVICE_NOT_FOUND && (c->rejoins || c->claims || r->must_be_added)) {
        r->code = SERVICE_OK;
        return json_pack("{s:b, s:s, s:o*}", "waits", 1, "message", r->text, "must_be_added",
                         r->must_be_added ? json_true() : NULL);
    }
    if (r->code != SERVICE_OK || (c->kind != RECONFIG_ADD && c->kind != RECONFIG_VACATE))
        return NULL;
    service_status(n, &status);
    return json_pack("{s:I, s:I, s:s, s:I, s:s*, s:o*}", "cluster", (json_int_t)c->cluster, "id", (json_int_t)c->id,
                     "name", c->name, "index", (json_int_t)r->stamp.index, "backup_auth", required_auth_of(&status),
                     "etcd_data", status.has_etcd_data ? json_true() : NULL);
}

json_t *service_json_invited(struct node *n, const struct service_invitation *i, struct service_result *r)
{
    const json_int_t id = (json_int_t)service_invited(n, i, r);

    if (r->code != SERVICE_OK)
        return NULL;
    return json_pack("{s:I, s:I, s:s}", "cluster", (json_int_t)i->cluster, "id", id, "name", r->stamp.node);
}

/* Whether service_invited would agree at this moment. */
static bool is_pristine(struct node *n, const struct service_status *status)
{
    struct service_cluster *cluster = xmalloc(sizeof *cluster);
    bool is_alone = false;

    service_cluster(n, cluster);
    is_alone = status->cluster != 0 && cluster->count == 1;
    free(cluster);
    return is_alone && status->keys == 0;
}

json_t *service_json_identity(struct node *n, struct service_stamp *stamp)
{
    struct service_status status;

    service_status(n, &status);
    service_stamp(n, stamp);
    return json_pack("{s:I, s:I, s:s, s:s*, s:s?, s:i, s:b, s:s*, s:o*, s:b}", "cluster", (json_int_t)status.cluster,
                     "id", (json_int_t)status.id, "name", stamp->node, "peer", status.peer, "forming", status.forming,
                     "protocol", PROTOCOL_VERSION_MAX, "pristine", (int)is_pristine(n, &status), "backup_auth",
                     required_auth_of(&status), "cluster_token",
                     status.cluster_token != 0 ? json_integer(status.cluster_token) : NULL, "serving",
                     (int)service_allows(n, USE_WATCH, NULL));
}
