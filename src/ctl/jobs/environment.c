/* Variable names, their precedence, and the kernel's limits. Messages never contain a value. */
#include "ctl/jobs/environment.h"

#include <ctype.h>
#include <err.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/keys/listing.h"
#include "ctl/limits.h"
#include "wire/key.h"

#define INHERITED (-1)

struct variable {
    char *text; /* NAME=VALUE */
    char *key;  /* encoded; NULL if inherited */
    int source; /* the index of the prefix, or INHERITED; the highest takes precedence */
};

struct variables {
    struct variable *items;
    size_t count, capacity;
};

/* Permission to write a key must not imply permission to run code on the machines that read it.
 * These patterns select code to load, commands to run, or peers to trust. */
static const char reserved_names[] =
    /* the dynamic linker and the C library */
    "PATH LD_* DYLD_* GLIBC_* MALLOC_* GCONV_PATH GETCONF_DIR LOCPATH NLSPATH TZDIR TMPDIR HOSTALIASES "
    "LOCALDOMAIN RES_OPTIONS RESOLV_* "
    /* shells, and the locations of startup files */
    "BASH* ENV IFS SHELL SHELLOPTS CDPATH FPATH GLOBIGNORE PS[0-4] PROMPT_COMMAND ZDOTDIR HOME XDG_* "
    "INPUTRC TERMINFO* TERMCAP "
    /* language runtimes */
    "PYTHON* PERL* RUBY* GEM_HOME GEM_PATH BUNDLE_GEMFILE NODE_OPTIONS NODE_PATH NODE_REPL_* NPM_CONFIG_* "
    "BUN_OPTIONS CLASSPATH JAVA_HOME *JAVA_OPTS *JAVA_OPTIONS JAVA_TOOL_OPTIONS JVM_OPTS CATALINA_OPTS "
    "LUA_* PHPRC PHP_INI_SCAN_DIR TCLLIBPATH R_PROFILE* R_LIBS* ERL_*FLAGS ERL_LIBS ELIXIR_ERL_OPTIONS "
    "DOTNET_STARTUP_HOOKS DOTNET_ADDITIONAL_DEPS DOTNET_ROOT* CORECLR_* GOFLAGS "
    /* commands and plugins that other programs run */
    "EDITOR VISUAL PAGER MANPAGER BROWSER LESSOPEN LESSCLOSE *_ASKPASS GIT_SSH* GIT_CONFIG* GIT_DIR "
    "GIT_EXEC_PATH GIT_EXTERNAL_DIFF GIT_EDITOR GIT_PAGER GIT_PROXY_COMMAND GIT_TEMPLATE_DIR TAR_OPTIONS "
    "MAKEFLAGS RSYNC_RSH KUBECONFIG GTK_MODULES GTK_PATH GIO_*MODULE* QT_*PLUGIN_PATH SASL_PATH KRB5_CONFIG "
    /* TLS and proxies */
    "OPENSSL_* SSL_CERT_FILE SSL_CERT_DIR SSLKEYLOGFILE CURL_CA_BUNDLE CURL_HOME REQUESTS_CA_BUNDLE "
    "NODE_EXTRA_CA_CERTS NODE_TLS_REJECT_UNAUTHORIZED GIT_SSL_* HTTP_PROXY HTTPS_PROXY ALL_PROXY RAFTCTL_*";

static bool is_reserved(const char *name)
{
    for (struct view rest = view_of_text(reserved_names); rest.size > 0;) {
        char pattern[sizeof reserved_names];

        CHECK(text_copy(pattern, sizeof pattern, text_cut(&rest, ' ')) == 0);
        if (fnmatch(pattern, name, 0) == 0)
            return true;
    }
    return false;
}

/* ---- one key ---- */

static char *take_text(struct bytes *b)
{
    bytes_append_char(b, '\0');
    return (char *)bytes_move(b).data;
}

/* `path` is the part of the key after the prefix. */
static void make_name(char name[COMMAND_KEY_MAX + 1], struct view path, const char *key)
{
    if (view_starts_with(path, view_of_text("/")))
        errx(EXIT_REFUSED, "%s is not a valid variable name: add the trailing slash to the prefix", key);
    if (path.size == 0 || !isalpha(path.data[0]))
        errx(EXIT_REFUSED, "%s is not a valid variable name: a letter must follow the prefix", key);
    for (size_t i = 0; i < path.size; i++) {
        const uint8_t c = path.data[i];
        const bool is_separator = c == '/' || c == '-' || c == '.' || c == '_';

        if (!is_separator && !isalnum(c))
            errx(EXIT_REFUSED, "%s is not a valid variable name: use only ASCII letters, digits and / - . _", key);
        name[i] = (char)(is_separator ? '_' : toupper(c));
    }
    name[path.size] = '\0';
    if (is_reserved(name))
        errx(EXIT_REFUSED, "%s would set %s, which controls what programs run or trust: rename the key", key, name);
}

static struct variable *add_variable(struct variables *all, int source)
{
    if (all->count == all->capacity) {
        all->capacity = 2 * all->capacity + 1;
        all->items = xrealloc(all->items, all->capacity * sizeof *all->items);
    }
    all->items[all->count] = (struct variable){.source = source};
    return &all->items[all->count++];
}

/* A file that was edited on Windows ends with CRLF. */
static struct view without_newline(struct view value)
{
    if (value.size == 0 || value.data[value.size - 1] != '\n')
        return value;
    value.size--;
    if (value.size > 0 && value.data[value.size - 1] == '\r')
        value.size--;
    return value;
}

static void set_from_key(struct variable *v, const struct record *r, size_t prefix_size)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};
    const struct view value = without_newline(r->value);
    char name[COMMAND_KEY_MAX + 1];

    key_encode(&text, r->key);
    v->key = take_text(&text);
    make_name(name, view_of(r->key.data + prefix_size, r->key.size - prefix_size), v->key);
    if (value.size > 0 && memchr(value.data, '\0', value.size) != NULL)
        errx(EXIT_REFUSED, "the value of %s contains a NUL byte, which a variable cannot hold: use export", v->key);
    if (strlen(name) + sizeof "=" + value.size > RUN_VARIABLE_MAX_BYTES)
        errx(EXIT_REFUSED, "%s exceeds the kernel's limit of %d KiB for a variable: use export", v->key,
             RUN_VARIABLE_MAX_BYTES >> 10);
    bytes_printf(&text, "%s=", name);
    bytes_append(&text, value.data, value.size);
    v->text = take_text(&text);
}

/* ---- all keys ---- */

static void clear_variables(struct variables *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->items[i].text);
        free(all->items[i].key);
    }
    free(all->items);
    *all = (struct variables){0};
}

static enum outcome add_prefix(struct variables *all, struct ctl *ctl, int source, const struct when *at)
{
    struct operand prefix = operand_parse(ctl->args.prefixes[source]);
    struct listing listing;
    const enum outcome outcome = listing_open_at(&listing, ctl, &prefix, at);

    if (outcome == OUTCOME_DONE) {
        struct record r;

        if (listing.lines.content.size == 0 && !ctl->args.force)
            errx(EXIT_UNMET, "no key begins with %s: check the prefix, or allow this with -force", prefix.encoded);
        while (listing_next(&listing, &r))
            set_from_key(add_variable(all, source), &r, prefix.decoded_size);
        listing_close(&listing);
    }
    operand_clear(&prefix);
    return outcome;
}

/* The first listing determines the revision. If that is compacted meanwhile, all are read again. */
static void read_prefixes(struct variables *all, struct ctl *ctl)
{
    const uint64_t deadline_ms = clock_now_ms() + ctl->client.options.timeout_ms;

    for (;;) {
        struct when at = {""};
        enum outcome outcome = add_prefix(all, ctl, 0, &at);

        snprintf(at.text, sizeof at.text, "%" PRIu64, ctl->client.response.index);
        for (int i = 1; i < ctl->args.prefix_count && outcome == OUTCOME_DONE; i++)
            outcome = add_prefix(all, ctl, i, &at);
        if (outcome == OUTCOME_DONE)
            return;
        clear_variables(all);
        if (ctl->client.response.status != HTTP_GONE || clock_now_ms() >= deadline_ms)
            client_exit(&ctl->client, outcome);
        usleep(CLIENT_POLL_PAUSE_US);
    }
}

static struct view name_of(const struct variable *v)
{
    return view_of(v->text, strcspn(v->text, "="));
}

static int compare_variables(const void *first, const void *second)
{
    const struct variable *a = first, *b = second;
    const int order = view_compare(name_of(a), name_of(b));

    return order != 0 ? order : a->source - b->source;
}

/* Returns the number of variables that it has appended. */
static size_t merge(struct variables *all, struct bytes *out)
{
    size_t count = 0;

    if (all->count > 0)
        qsort(all->items, all->count, sizeof *all->items, compare_variables);
    for (size_t i = 0; i < all->count; i++) {
        const struct variable *v = &all->items[i], *next = v + 1;
        const bool is_shadowed = i + 1 < all->count && view_equal(name_of(v), name_of(next));

        if (!is_shadowed) {
            bytes_append(out, v->text, strlen(v->text) + 1);
            count++;
        } else if (v->source == next->source && v->source != INHERITED) {
            errx(EXIT_REFUSED, "%s and %s would both set %.*s: rename one of the keys", v->key, next->key,
                 (int)name_of(v).size, v->text);
        }
    }
    return count;
}

/* execve would report this only after the running program has been stopped. */
static void check_size(size_t size, char *const *command)
{
    const size_t system_limit = (size_t)sysconf(_SC_ARG_MAX);
    const size_t limit = MIN(system_limit, RUN_ENVIRONMENT_MAX_BYTES) - RUN_EXEC_RESERVE_BYTES;

    for (; *command != NULL; command++)
        size += sizeof *command + strlen(*command) + 1;
    if (size > limit)
        errx(EXIT_REFUSED, "the environment exceeds the kernel's limit of %s: use a longer prefix, or export",
             output_size(limit).text);
}

struct bytes environment_read(struct ctl *ctl)
{
    struct bytes environment = {.limit = BYTES_NO_LIMIT};
    struct variables all = {0};

    read_prefixes(&all, ctl);
    for (char **inherited = environ; *inherited != NULL; inherited++)
        add_variable(&all, INHERITED)->text = xstrdup(*inherited);
    const size_t count = merge(&all, &environment);
    clear_variables(&all);
    check_size(environment.size + count * sizeof(char *), ctl->args.command);
    return environment;
}

char **environment_split(const struct bytes *environment)
{
    char *text = (char *)environment->data;
    size_t count = 0;

    for (size_t i = 0; i < environment->size; i++)
        count += text[i] == '\0';
    char **variables = xcalloc(count + 1, sizeof *variables);
    for (size_t i = 0; i < count; i++) {
        variables[i] = text;
        text += strlen(text) + 1;
    }
    return variables;
}
