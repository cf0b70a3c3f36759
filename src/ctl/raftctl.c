/* raftctl(1), the client: its command line, and tokens. */
#include <getopt.h>
#include <openssl/sha.h>

#include "base/check.h"
#include "ctl/ctl.h"

const char *given[OPTIONS] = {[SERVERS] = "localhost", [TIMEOUT] = "10s"};
char **words, **command;
char servers[32][ADDRESS_MAX], token[66];
unsigned server_count, turn;
bool only_tls;
int exit_status;
uint64_t timeout_ms, ttl_ms;
struct bytes body = {.limit = SSIZE_MAX}, buffer = {.limit = SSIZE_MAX};

static void run_token(void)
{
    uint8_t bytes[32];
    char name[64], hash[65];

    if (sscanf(words[1], "%63[A-Za-z0-9_.@-]", name) != 1 || strcmp(name, words[1]) != 0)
        errx(USAGE, "a name has up to 63 letters, digits and -_.@");
    if (getentropy(bytes, sizeof bytes) != 0)
        err(LOCAL_ERROR, "getentropy");
    text_hex(token, bytes, sizeof bytes);
    text_hex(hash, SHA256((uint8_t *)token, 64, bytes), sizeof bytes);
    printf(given[JSON] ? "{\"token\":\"%s\",\"line\":\"%s - sha256:%s\"}\n" : "%s\n%s - sha256:%s\n", token, name,
           hash);
}

/* Both in the order of `given`. */
static const char *const variables[] = {"RAFTCTL_SERVERS", "RAFTCTL_TOKEN_FILE", "RAFTCTL_CA", "RAFTCTL_TIMEOUT",
                                        "RAFTCTL_JSON"};
static const struct option options[OPTIONS + 1] = {{"servers", 1, 0, 0}, {"token-file", 1, 0, 0}, {"ca", 1, 0, 0},
                                                   {"timeout", 1, 0, 0}, {"json", 0, 0, 0},       {"ttl", 1, 0, 0},
                                                   {"if-etag", 1, 0, 0}, {"if-absent", 0, 0, 0},  {"stale", 0, 0, 0},
                                                   {"yes", 0, 0, 0},     {"force", 0, 0, 0},      {"help", 0, 0, 0}};

/* A verb takes the options up to -json, and those that its usage names. */
static const struct verb {
    const char *name;
    void (*run)(void);
    int least, most; /* operands */
    const char *usage;
} verbs[] = {{"status", run_status, 0, 0, ""},
             {"get", run_get, 1, 1, " KEY [-stale]"},
             {"put", run_write, 1, 2, " KEY [VALUE | -] [-ttl TIME] [-if-etag N | -if-absent]"},
             {"del", run_write, 1, 1, " KEY [-if-etag N]"},
             {"ls", run_ls, 0, 1, " [PREFIX] [-stale]"},
             {"watch", run_watch, 1, 1, " PREFIX [-- COMMAND...]"},
             {"lock", run_lock, 1, 1, " NAME [-ttl TIME] -- COMMAND..."},
             {"members", list_members, 0, 0, ""},
             {"members", change_members, 2, 2, " add HOST:PORT | remove|promote|demote|lead NAME [-yes] [-force]"},
             {"members", change_members, 3, 3, " replace NAME HOST:PORT [-yes] [-force]"},
             {"backup", run_backup, 1, 1, " FILE [-stale]"},
             {"token", run_token, 1, 1, " NAME"},
             {0}};
static const struct verb *verb = verbs;

bool takes_option(int option)
{
    return strstr(verb->usage, options[option].name) != NULL;
}

static _Noreturn void usage(FILE *out)
{
    for (const struct verb *v = verbs; v->name; v++)
        fprintf(out, "%-6s raftctl %s%s\n", v == verbs ? "usage:" : "", v->name, v->usage);
    fputs("each with [-servers HOST:PORT,...] [-token-file FILE] [-ca FILE] [-timeout TIME] [-json]\n", out);
    exit(out == stdout ? DONE : USAGE);
}

static void parse_words(int argc, char **argv)
{
    int count = 0, index = 0, got;

    words = xcalloc((size_t)argc + 1, sizeof *words);
    while ((got = getopt_long_only(argc, argv, "-", options, &index)) == 0 || got == 1)
        if (got == 1)
            words[count++] = optarg;
        else
            given[index] = optarg ? optarg : "1";
    if (got != -1 || !*words || given[HELP])
        usage(given[HELP] ? stdout : stderr);
    for (command = argv + optind; *command && strcmp(*words, "watch") != 0 && strcmp(*words, "lock") != 0;)
        words[count++] = *command++;
    while (verb->name && (strcmp(verb->name, *words) != 0 || count - 1 < verb->least || count - 1 > verb->most))
        verb++;
    if (!verb->name || (given[IF_ETAG] && given[IF_ABSENT]) || (verb->run == run_lock && !*command) ||
        (verb->run != run_watch && verb->least > 0 && !*words[1])) {
        warnx("\"%s\" with these arguments is none of the following", *words);
        usage(stderr);
    }
    for (int i = JSON + 1; i < OPTIONS; i++)
        if (given[i] && !takes_option(i))
            errx(USAGE, "%s does not take -%s", verb->name, options[i].name);
}

/* Without a unit it is in seconds, as in a request. */
static uint64_t parse_time(const char *name, const char *text)
{
    uint64_t most_s = 9000000000, time;

    if (text_u64(text, most_s, &time) == 0 && time > 0)
        return time * 1000;
    if (text_ms(text, most_s * 1000, &time) != 0 || time == 0 || !strpbrk(text, "smh"))
        errx(USAGE, "%s takes a time such as 30s, 5m or 2h, not \"%s\"", name, text);
    return time;
}

static void parse_servers(void)
{
    struct view rest = view_of_text(given[SERVERS]);
    struct address address;
    char text[ADDRESS_MAX];

    do {
        if (server_count == sizeof servers / ADDRESS_MAX || text_copy(text, sizeof text, text_cut(&rest, ',')) != 0 ||
            address_parse_url(text + strspn(text, " "), 4001, &address) != 0)
            errx(USAGE, "-servers takes up to 32 HOST:PORT with commas between them, not \"%s\"", given[SERVERS]);
        address_format(&address, servers[server_count++], ADDRESS_MAX);
        only_tls |= address.tls || given[CA];
    } while (rest.size > 0);
}

static void read_token(const char *path)
{
    FILE *file = fopen(path, "r");

    if (!file)
        err(USAGE, "-token-file %s", strspn(path, "0123456789abcdef") == 64 ? "takes a file, not the token" : path);
    if (fscanf(file, "\xef\xbb\xbf") == EOF || fscanf(file, "%65s", token) != 1 ||
        strspn(token, "0123456789abcdefABCDEF") != 64 || token[64] != '\0')
        errx(USAGE, "-token-file %s does not begin with a token of 64 hexadecimal digits", path);
    fclose(file);
}

int main(int argc, char **argv)
{
    for (int i = 0; i <= JSON; i++) {
        const char *value = getenv(variables[i]);

        if (value && *value && (i != JSON || strchr("1ty", *value))) /* 1, true, yes */
            given[i] = value;
    }
    parse_words(argc, argv);
    timeout_ms = parse_time("-timeout", given[TIMEOUT]);
    ttl_ms = given[TTL] ? parse_time("-ttl", given[TTL]) : 0;
    parse_servers();
    if (given[TOKEN_FILE] && verb->run != run_token)
        read_token(given[TOKEN_FILE]);
    verb->run();
    if (fflush(stdout) != 0 || ferror(stdout))
        err(LOCAL_ERROR, "standard output");
    return exit_status;
}
