/* user passwd: sets or removes a password with etcd's UserChangePassword. The member that receives
 * that call hashes the password, whereas a request to /users/VERB may be forwarded as it is. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "auth/limits.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/client/password.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/users/user.h"

/* ---- the user ---- */

static struct view view_of_name(const struct operand *name)
{
    return view_of(name->decoded, name->decoded_size);
}

static json_t *list_users_or_exit(struct client *client)
{
    client_request_or_exit(client, &(struct request){.http.path = "/users"});
    return fields_parse(&client->body);
}

/* A user of the users file precedes the stored user that it shadows. */
static const json_t *find_stored_user_or_exit(const json_t *list, const struct operand *name)
{
    const json_t *users = json_object_get(list, "users");

    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);

        if (!user_has_name(user, name))
            continue;
        if (strcmp(field_text(user, "source"), "file") == 0)
            errx(EXIT_REFUSED,
                 "%s is defined in the users file, which has only tokens: only a stored user can have a password",
                 name->encoded);
        if (strcmp(field_text(user, "source"), "store") == 0)
            return user;
    }
    errx(EXIT_REFUSED, "no such user: %s; raftctl user list shows the user names", name->encoded);
}

static void refuse_lockout(const struct ctl *ctl, const struct operand *name)
{
    const char *caller = ctl->client.options.user;

    if (caller != NULL && view_equal(view_of_text(caller), view_of_name(name)))
        consent_object_unless_forced(&ctl->args, PROBLEM_LOCKOUT,
                                     "this would lock you out: send the request with a token or a certificate");
    consent_exit_if_objected();
}

/* As in etcd, the call succeeds without an effect for such a user. */
static void refuse_passwordless_user(struct client *client, const struct operand *name)
{
    json_auto_t *list = list_users_or_exit(client);

    if (!field_is_true(find_stored_user_or_exit(list, name), "password"))
        errx(EXIT_REFUSED, "%s was added with etcdctl's --no-password, and cannot have a password: add the user again",
             name->encoded);
}

/* ---- the password ---- */

static void check_arguments(const struct ctl *ctl)
{
    const char *file = ctl->args.new_password_file, *login_file = ctl->client.options.password_file;

    /* The word may be NAME:PASSWORD, which must not get into a message. */
    if (strchr(ctl->args.operands[0], ':') != NULL)
        errx(EXIT_USAGE, "user passwd takes a name, but no password; write %%3A for a colon in a name");
    if (file != NULL && ctl->args.remove)
        errx(EXIT_USAGE, "-new-password-file and -remove cannot be combined");
    /* If /dev/stdin is a regular file, both options would read its first line. */
    if (file != NULL && login_file != NULL && strcmp(file, login_file) == 0)
        errx(EXIT_USAGE, "-new-password-file and -password-file must be different files");
    if (file == NULL && !ctl->args.remove && !password_can_prompt())
        errx(EXIT_USAGE, "there is no terminal to prompt for the new password: use -new-password-file");
}

static void obtain_password(const struct arguments *args, const struct operand *name, char password[PASSWORD_SIZE])
{
    if (args->new_password_file != NULL)
        password_read(args->new_password_file, "the file in -new-password-file", password);
    else
        password_prompt_new(name->encoded, password);
    if (strlen(password) > PASSWORD_MAX_BYTES)
        errx(EXIT_USAGE, "the new password is longer than %d bytes", PASSWORD_MAX_BYTES);
    if (!text_is_utf8(view_of_text(password)))
        errx(EXIT_USAGE, "the new password is not UTF-8 text, so a browser could not send it");
}

/* An empty password removes the old one. */
static void send_password(struct client *client, const struct operand *name, const char *password)
{
    json_auto_t *body = json_pack("{s:s%, s:s}", "name", name->decoded, name->decoded_size, "password", password);

    if (body == NULL)
        errx(EXIT_USAGE, "the name is not UTF-8 text: use etcdctl user passwd");
    char *text = json_dumps(body, JSON_COMPACT);
    const struct request change = {
        .http = {.method = "POST", .path = "/v3/auth/user/changepw", .body = view_of_text(text)},
        .at_most_once = true,
    };
    const enum outcome outcome = client_request(client, &change);

    free(text);
    if (client->response.status == HTTP_NOT_FOUND)
        errx(EXIT_REFUSED, "user passwd needs the etcd API, which this port does not serve");
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);
}

int run_user_passwd(struct ctl *ctl)
{
    char password[PASSWORD_SIZE] = "";

    check_arguments(ctl);
    struct operand name = operand_parse(ctl->args.operands[0]);
    json_auto_t *list = list_users_or_exit(&ctl->client);
    const bool had_password = field_is_true(find_stored_user_or_exit(list, &name), "password");

    if (ctl->args.remove)
        refuse_lockout(ctl, &name);
    else
        obtain_password(&ctl->args, &name, password);
    send_password(&ctl->client, &name, password);
    if (!ctl->args.remove && !had_password)
        refuse_passwordless_user(&ctl->client, &name);
    if (ctl->args.json)
        printf("{\"name\":\"%s\",\"password\":%s}\n", name.encoded, ctl->args.remove ? "false" : "true");
    user_warn_if_auth_disabled(&ctl->args, list);
    operand_clear(&name);
    return EXIT_DONE;
}
