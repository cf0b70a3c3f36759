/* The sentences of raftctl for the codes and causes of errors in raftd-http(7). Any other error is
 * reported in the member's words, which nothing here looks at. */
#include "ctl/client/advice.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/io/shell.h"

#define NO_LEADER "no leader is known"

/* A table ends with a code of NULL. */
struct phrase {
    const char *code, *text;
};

/* By code: the reads that fail for want of a majority, so that a stale read would succeed. */
static const struct phrase failed_reads[] = {
    {"no_leader", NO_LEADER},
    {"no_quorum", "no quorum is reachable"},
    {"unknown", "timed out waiting for a quorum"},
    {"stores_differ", "the members' stores differ, and no majority agrees: see raftd-recovery(7), DATA CORRUPTION"},
    {"lost", "the leader changed during the read: try again"},
    {NULL, NULL},
};

/* By cause. Only the member knows what is wrong with a "bad_certificate". */
static const struct phrase missing_credentials[] = {
    {"needs_token", "a valid token in -token-file"},
    {"needs_certificate", "a certificate in -cert, with its -key"},
    {"needs_token_or_certificate", "a certificate in -cert, with its -key, or a valid token in -token-file"},
    {NULL, NULL},
};

/* By cause, or else by code: raftctl's own next step, which follows the member's message. */
static const struct phrase hints[] = {
    {"would_stop", "with raftctl, add -force=quorum"},
    {"address_taken", "with raftctl, use: raftctl members remove NAME"},
    {"gone", "older keys and values are only in backups, and in an archive: see -archive in raftctl(1)"},
    {"old_format", "raftctl status shows the version of each member"},
    {"no_space", "raftctl status shows what is full, and raftctl du the largest directories"},
    {"prefix_full", "raftctl du shows the quota and the largest directories"},
    {"would_lock_out", "with raftctl, pass the token with -token-file, or override this check with -force=lockout"},
    {"rotating", "with raftctl, add -finish, or -cancel if the new token is lost"},
    {"no_such_user", "raftctl user list shows the user names"},
    {"no_such_member", "raftctl members list shows the member names"},
    {NULL, NULL},
};

/* NULL: the table lacks the code. */
static const char *look_up(const struct phrase *table, const char *code)
{
    while (table->code != NULL && strcmp(table->code, code) != 0)
        table++;
    return table->text;
}

static bool has_cause(const struct http_response *response)
{
    return response->cause[0] != '\0';
}

/* A member that does not lead answers in goraft's words, for the sake of old scripts, unless it has
 * more to say. */
static bool says_only_not_leader(const struct http_response *response)
{
    if (has_cause(response))
        return false;
    return strcmp(response->code, "not_leader") == 0 || strcmp(response->code, "no_leader") == 0;
}

static void append(struct why *why, const char *separator, const char *text)
{
    const struct why before = *why;

    why_printf(why, "%s%s%s", before.text, separator, text);
}

struct why advice_for(const struct http_response *response, struct advice_context context)
{
    const char *failed_read = context.is_read ? look_up(failed_reads, response->code) : NULL;
    const char *credentials = look_up(missing_credentials, response->cause);
    const char *hint = look_up(hints, has_cause(response) ? response->cause : response->code);
    struct why why = response->why;

    if (failed_read != NULL) {
        why_printf(&why, "%s", failed_read);
        if (context.suggests_stale)
            append(&why, " ", "(-stale reads one member's local data)");
    } else if (says_only_not_leader(response)) {
        why_printf(&why, NO_LEADER);
    } else if (credentials != NULL && context.has_password && strcmp(response->cause, "needs_certificate") != 0) {
        why_printf(&why, "authentication failed: the user name or the password is wrong");
    } else if (credentials != NULL && response->offers_secret) {
        why_printf(&why, "a joining server needs the cluster's -secret, and a client needs %s", credentials);
    } else if (credentials != NULL) {
        why_printf(&why, "authentication required: provide %s", credentials);
        if (context.has_token && strcmp(response->cause, "needs_certificate") != 0)
            append(&why, "; ", "the token that was sent matches no user, for example after user rotate or user remove");
        else if (strcmp(response->cause, "needs_certificate") != 0)
            append(&why, ", ", "or log in with -user NAME before the subcommand");
    } else if (hint != NULL) {
        append(&why, "; ", hint);
    }
    if (response->reason.text[0] != '\0')
        append(&why, "; ", response->reason.text);
    return why;
}

/* Appends a shell assignment that copies the variable `theirs` to `own`, unless they are equal. */
static void append_assignment(struct bytes *out, const char *own, const char *theirs)
{
    const char *wanted = getenv(theirs);
    const char *present = getenv(own);

    if (wanted == NULL || wanted[0] == '\0')
        return;
    if (present != NULL && strcmp(present, wanted) == 0)
        return;
    bytes_printf(out, " %s=", own);
    shell_quote(out, wanted);
}

/* ETCDCTL_USER may be NAME:PASSWORD, so the shell expands the credentials. */
static void append_login(struct bytes *out)
{
    const char *user = getenv("ETCDCTL_USER");

    if (user == NULL || user[0] == '\0')
        return;
    if (getenv("ETCDCTL_PASSWORD") != NULL)
        bytes_append_text(out, " RAFTCTL_USER=\"$ETCDCTL_USER\" RAFTCTL_PASSWORD=\"$ETCDCTL_PASSWORD\"");
    else if (strchr(user, ':') != NULL)
        bytes_append_text(out, " RAFTCTL_USER=\"${ETCDCTL_USER%%:*}\" RAFTCTL_PASSWORD=\"${ETCDCTL_USER#*:}\"");
    else
        append_assignment(out, "RAFTCTL_USER", "ETCDCTL_USER");
}

void advice_suggest_variables(const struct http_response *response)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    if (response->contact != CONTACT_NOT_SENT && response->contact != CONTACT_UNUSABLE)
        return;
    if (getenv("ETCDCTL_ENDPOINTS") == NULL)
        return;
    append_assignment(&line, "RAFTCTL_SERVERS", "ETCDCTL_ENDPOINTS");
    append_assignment(&line, "RAFTCTL_CA", "ETCDCTL_CACERT");
    append_assignment(&line, "RAFTCTL_CERT", "ETCDCTL_CERT");
    if (line.size == 0)
        return;
    append_assignment(&line, "RAFTCTL_KEY", "ETCDCTL_KEY");
    append_login(&line);
    warnx("to use etcdctl's settings, run: export%.*s", (int)line.size, (const char *)line.data);
}
