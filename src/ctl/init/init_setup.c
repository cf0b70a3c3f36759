#include "ctl/init/init_setup.h"

#include <dirent.h>
#include <err.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/client/token.h"
#include "ctl/init/init_layout.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"

/* Probes and health checks ask a member on its own machine. */
static const char *const loopback_hosts[] = {"localhost", "127.0.0.1", "::1"};
static_assert(1 + countof(loopback_hosts) + INIT_ALIASES_MAX <= INIT_SERVER_HOSTS_MAX,
              "a certificate has room for all its hosts");

/* ---- what the user has typed ---- */

/* A word that is right is ASCII, so other bytes are shown as numbers: they may be the mistake. */
[[noreturn]]
void setup_refuse_word(const char *source, struct view word, const struct why *why)
{
    fprintf(stderr, "raftctl: %s \"", source);
    for (size_t i = 0; i < word.size && i < ADDRESS_MAX; i++) {
        if (word.data[i] >= ' ' && word.data[i] <= '~')
            fputc(word.data[i], stderr);
        else
            fprintf(stderr, "\\x%02x", word.data[i]);
    }
    fprintf(stderr, "\": %s\n", why->text);
    exit(EXIT_USAGE);
}

struct machine setup_parse_machine(const char *source, struct view word)
{
    struct machine m;
    struct why why;

    if (machine_parse(word, &m, &why) != 0)
        setup_refuse_word(source, word, &why);
    if (layout_reserves(m.directory))
        errx(EXIT_USAGE, "raftctl init reserves the name %s: give the machine's full name or its address", m.directory);
    return m;
}

void setup_add_machine(struct setup *s, const char *source, struct view word, const struct machine *m)
{
    struct why why;

    if (machines_add(&s->machines, m, &why) != 0)
        setup_refuse_word(source, word, &why);
}

void setup_add_host(struct server_hosts *hosts, const char *host)
{
    for (unsigned i = 0; i < hosts->count; i++)
        if (strcmp(hosts->all[i].host, host) == 0)
            return;
    CHECK(hosts->count < INIT_SERVER_HOSTS_MAX);
    snprintf(hosts->all[hosts->count++].host, sizeof hosts->all[0].host, "%s", host);
}

void setup_take_aliases(struct setup *s, const char *source, struct view list)
{
    for (struct view word = text_word(&list, SETUP_SEPARATORS); word.size > 0;
         word = text_word(&list, SETUP_SEPARATORS)) {
        struct address alias;
        struct why why;

        if (machine_parse_alias(word, &alias, &why) != 0)
            setup_refuse_word(source, word, &why);
        setup_add_host(&s->aliases, alias.host);
        if (s->aliases.count > INIT_ALIASES_MAX)
            errx(EXIT_USAGE, "%s has more than %u names", source, INIT_ALIASES_MAX);
    }
}

/* The name is printed in commands. There tar would take a backslash for an escape. */
static char *take_dir(const char *typed)
{
    char *dir = xstrdup(typed != NULL ? typed : LAYOUT_DEFAULT_DIR);

    for (size_t length = strlen(dir); length > 1 && dir[length - 1] == '/'; length--)
        dir[length - 1] = '\0';
    if (dir[0] == '\0' || dir[0] == '-')
        errx(EXIT_USAGE, "-dir must be a directory name that does not begin with a dash");
    if (!text_is_utf8(view_of_text(dir)))
        errx(EXIT_USAGE, "-dir takes a name in UTF-8");
    for (const char *c = dir; *c != '\0'; c++)
        if ((unsigned char)*c < ' ' || *c == '\\')
            errx(EXIT_USAGE, "-dir takes a name without backslashes and control characters");
    return dir;
}

void setup_choose_expiry(struct setup *s, const struct arguments *args)
{
    s->end = time(NULL) + (args->ttl_ms.is_given ? (time_t)((args->ttl_ms.value + 999) / 1000) : INIT_DEFAULT_TTL_S);
}

struct setup *setup_new(const struct arguments *args)
{
    struct setup *s = xcalloc(1, sizeof *s);

    s->dir = take_dir(args->dir);
    bytes_init(&s->trusted, BYTES_NO_LIMIT);
    bytes_init(&s->clients, BYTES_NO_LIMIT);
    steps_init(&s->steps, s->dir);
    return s;
}

int setup_finish(struct setup *s, const struct arguments *args)
{
    if (s->end != 0 && !ca_lasts_until(&s->ca, s->end))
        errx(EXIT_USAGE, "the certificates would expire after their CA: use a shorter -ttl");
    consent_exit_if_objected();
    draft_commit(s->draft);
    if (args->json)
        steps_print_json(&s->steps, s->end);
    else
        steps_print_text(&s->steps, s->end);
    steps_clear(&s->steps);
    bytes_clear(&s->clients);
    bytes_clear(&s->trusted);
    ca_clear(&s->ca);
    draft_free(s->draft);
    free(s->dir);
    free(s);
    return EXIT_DONE;
}

/* ---- a directory of an earlier run ---- */

struct view setup_read_text(const struct setup *s, const char *name, struct bytes *buffer)
{
    bytes_init(buffer, BYTES_NO_LIMIT);
    draft_read(s->draft, name, TEXT_FILE_STRICT, buffer);
    return bytes_view(buffer);
}

void setup_load_ca(struct setup *s)
{
    bytes_auto_t key = {}, certificate = {};
    const struct view key_text = setup_read_text(s, LAYOUT_CA_KEY, &key);
    const struct view certificate_text = setup_read_text(s, LAYOUT_CA, &certificate);
    struct why why;

    if (ca_load(&s->ca, key_text, certificate_text, &why) != 0)
        errx(EXIT_LOCAL_ERROR, "%s: %s; restore the original " LAYOUT_CA_KEY " and " LAYOUT_CA, s->dir, why.text);
    bytes_append(&s->trusted, certificate_text.data, certificate_text.size);
}

/* A machine whose directory was deleted has left the cluster. */
static void load_machines(struct setup *s)
{
    const struct path source = path_of(s->dir, LAYOUT_SERVERS);
    bytes_auto_t buffer = {};
    struct view list = setup_read_text(s, LAYOUT_SERVERS, &buffer);

    for (struct view word = text_word(&list, SETUP_SEPARATORS); word.size > 0;
         word = text_word(&list, SETUP_SEPARATORS)) {
        const struct machine m = setup_parse_machine(source.text, word);

        if (draft_finds(s->draft, m.directory))
            setup_add_machine(s, source.text, word, &m);
        else
            (void)machines_add(&s->gone, &m, NULL);
    }
    if (s->machines.count == 0)
        errx(EXIT_LOCAL_ERROR, "all machine directories are missing from %s: restore them", source.text);
}

static void load_aliases(struct setup *s)
{
    bytes_auto_t buffer = {};

    setup_take_aliases(s, path_of(s->dir, LAYOUT_ALIASES).text, setup_read_text(s, LAYOUT_ALIASES, &buffer));
}

bool setup_is_client(const struct setup *s, const char *name)
{
    return name[0] != '.' && token_is_user_name(name) && draft_finds(s->draft, path_of(name, LAYOUT_ENV).text);
}

static void load_clients(struct setup *s)
{
    struct dirent **entries = NULL;
    const int count = scandir(s->dir, &entries, NULL, alphasort);

    if (count < 0)
        err(EXIT_LOCAL_ERROR, "%s", s->dir);
    for (int i = 0; i < count; i++) {
        if (setup_is_client(s, entries[i]->d_name))
            bytes_append(&s->clients, entries[i]->d_name, strlen(entries[i]->d_name) + 1);
        free(entries[i]);
    }
    free(entries);
}

const char *setup_next_client(struct view *clients)
{
    return clients->size > 0 ? (const char *)text_cut(clients, '\0').data : NULL;
}

struct setup *setup_load(const struct arguments *args)
{
    struct setup *s = setup_new(args);

    setup_choose_expiry(s, args);
    s->draft = draft_open(s->dir);
    setup_load_ca(s);
    load_machines(s);
    load_aliases(s);
    load_clients(s);
    return s;
}

struct setup *setup_load_without_ca(const struct arguments *args)
{
    struct setup *s = setup_new(args);

    s->draft = draft_open(s->dir);
    load_machines(s);
    load_clients(s);
    return s;
}

/* ---- new files ---- */

struct bytes *setup_add_file(struct setup *s, const char *directory, const char *name)
{
    return draft_add_file(s->draft, path_of(directory, name).text);
}

struct bytes *setup_replace_certificate(struct setup *s, const char *directory)
{
    return draft_replace_file(s->draft, path_of(directory, LAYOUT_CERTIFICATE).text);
}

void setup_certify_machine(const struct setup *s, const struct machine *m, struct bytes *out)
{
    struct server_hosts hosts = {};

    setup_add_host(&hosts, m->address.host);
    for (unsigned i = 0; i < s->aliases.count; i++)
        setup_add_host(&hosts, s->aliases.all[i].host);
    for (size_t i = 0; i < countof(loopback_hosts); i++)
        setup_add_host(&hosts, loopback_hosts[i]);
    ca_certify_server(&s->ca, m->name, &hosts, s->end, out);
}

static struct validity read_validity(const struct setup *s, const char *directory)
{
    bytes_auto_t buffer = {};

    return ca_read_validity(setup_read_text(s, path_of(directory, LAYOUT_CERTIFICATE).text, &buffer));
}

/* A client with a shorter certificate than all members was given access for that time only. */
static bool is_temporary(const struct setup *s, struct validity client)
{
    for (unsigned i = 0; i < s->machines.count; i++)
        if (client.lifetime_s + INIT_LIFETIME_SLACK_S >= read_validity(s, s->machines.all[i].directory).lifetime_s)
            return false;
    return client.lifetime_s > 0;
}

time_t setup_choose_successor_end(struct setup *s, const struct arguments *args, const char *client)
{
    const struct validity old = read_validity(s, client);
    const time_t end = time(NULL) + old.lifetime_s;

    if (!is_temporary(s, old))
        return s->end;
    const struct output_text lifetime = output_time((uint64_t)old.lifetime_s);
    if (old.has_expired)
        consent_object_unless_forced(args, PROBLEM_EXPIRED,
                                     "the certificate of %s was valid for only %s, and has expired. Delete %s/%s",
                                     client, lifetime.text, s->dir, client);
    if (end < s->end)
        steps_say(&s->steps, "The certificate of %s is again valid for only %s.", client, lifetime.text);
    return MIN(end, s->end);
}

static struct path absolute(const char *path)
{
    struct path here;

    if (path[0] == '/')
        return path_of("/", path + 1);
    if (getcwd(here.text, sizeof here.text) == NULL)
        err(EXIT_LOCAL_ERROR, "the current directory");
    return path_of(here.text, path);
}

void setup_add_client_files(struct setup *s, const char *name)
{
    bytes_append(setup_add_file(s, name, LAYOUT_CA), s->trusted.data, s->trusted.size);
    ca_certify_client(&s->ca, name, s->end, setup_add_file(s, name, LAYOUT_CERTIFICATE));
    layout_write_servers(&s->machines, setup_add_file(s, name, LAYOUT_SERVERS));
    layout_write_env(absolute(path_of(s->dir, name).text).text, setup_add_file(s, name, LAYOUT_ENV));
}

/* The line may be there already, after a crash or if the client's directory was given away. */
void setup_admit(struct setup *s, const struct machine *m, const struct new_user *user)
{
    const struct path path = path_of(m->directory, LAYOUT_USERS);
    bytes_auto_t users = {.limit = BYTES_NO_LIMIT};

    draft_read(s->draft, path.text, TEXT_FILE_STRICT, &users);
    switch (init_users_find(bytes_view(&users), user)) {
    case USER_PRESENT:
        break;
    case USER_HAS_OTHER_LINE:
        errx(EXIT_LOCAL_ERROR,
             "%s/%s lists %s with different permissions: specify the same permissions, or choose another name", s->dir,
             path.text, user->name);
    case USER_ABSENT:
        init_users_append(&users, user);
        *draft_replace_file(s->draft, path.text) = bytes_move(&users);
        break;
    }
}
