/* The table of options: defaults, the environment, the command line, and the error lines. */
#include "cmd/options/options.h"

#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../suite.h"
#include "base/advice.h"
#include "cmd/as_etcd/flags.h"
#include "cmd/options/env_file.h"

static struct options o;
static struct why why;

/* Parses a command line of words; ends with NULL. */
static enum err parse(const char *first, ...)
{
    static char words[32][400];
    static char *argv[34];
    int argc = 1;
    va_list rest;

    argv[0] = strcpy(words[31], "raftd");
    va_start(rest, first);
    for (const char *word = first; word != NULL; word = va_arg(rest, const char *)) {
        snprintf(words[argc], sizeof words[0], "%s", word);
        argv[argc] = words[argc];
        argc++;
    }
    va_end(rest);
    argv[argc] = NULL;
    why.text[0] = '\0';
    return options_parse(argc, argv, &o, &why);
}

#define PARSE(...) parse(__VA_ARGS__, NULL)

/* The command line is refused, and the error line contains `said`. */
#define ck_assert_wrong(said, ...)                                                                                     \
    do {                                                                                                               \
        ck_assert_int_eq(PARSE(__VA_ARGS__), ERR_INVALID);                                                             \
        ck_assert_msg(strstr(why.text, said) != NULL, "\"%s\" does not say \"%s\"", why.text, said);                   \
        ck_assert_ptr_null(strchr(why.text, '\n'));                                                                    \
    } while (0)

START_TEST(the_defaults_are_those_of_the_manual)
{
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_str_eq(o.datadir, "dir");
    ck_assert_uint_eq(o.port, 4001);
    ck_assert_uint_eq(o.peer_port, 14001);
    ck_assert_str_eq(o.host, "localhost");
    ck_assert_ptr_null(o.bind);
    ck_assert_ptr_null(o.join);
    ck_assert_ptr_null(o.name);
    ck_assert_uint_eq(o.join_timeout_ms, 30000);
    ck_assert_uint_eq(o.max_value_size, 1536 << 10);
    ck_assert_uint_eq(o.max_txn_ops, 128);
    ck_assert_uint_eq(o.slow_request_ms, 100);
    ck_assert_uint_eq(o.log_max_entries, 200000);
    ck_assert(!o.learner);
    ck_assert(!o.help);
    ck_assert(!o.version);
    ck_assert_int_eq(o.log_level, LOG_LEVEL_INFO);
    ck_assert_int_eq(o.log_format, LOG_FORMAT_TEXT);
    ck_assert_uint_le(2 * o.heartbeat_ms, o.election_ms);
}
END_TEST

START_TEST(heartbeats_are_scaled_with_the_election_timeout)
{
    ck_assert_int_eq(PARSE("-election-timeout", "150", "dir"), 0);
    ck_assert_uint_eq(o.heartbeat_ms, 50);
    ck_assert_int_eq(PARSE("-election-timeout", "5000", "dir"), 0);
    ck_assert_uint_eq(o.heartbeat_ms, 100);
    ck_assert_int_eq(PARSE("-heartbeat", "20", "dir"), 0);
    ck_assert_uint_eq(o.heartbeat_ms, 20);
}
END_TEST

START_TEST(options_come_in_four_forms)
{
    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_int_eq(PARSE("-port", "1", "--host", "a", "-name=b", "--join=c:2", "dir"), 0);
    ck_assert_uint_eq(o.port, 1);
    ck_assert_str_eq(o.host, "a");
    ck_assert_str_eq(o.name, "b");
    ck_assert_str_eq(o.join, "c:2");
    /* short names, and an option after DATADIR */
    ck_assert_int_eq(PARSE("dir", "-p", "7", "-h=b"), 0);
    ck_assert_uint_eq(o.port, 7);
    ck_assert_uint_eq(o.peer_port, 10007);
    ck_assert_str_eq(o.host, "b");
    ck_assert_int_eq(PARSE("-port", "1", "-port", "2", "dir"), 0); /* the last one counts */
    ck_assert_uint_eq(o.port, 2);
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(flags_need_no_value_but_may_have_one)
{
    ck_assert_int_eq(PARSE("-learner", "-v", "-join=:1", "dir"), 0);
    ck_assert(o.learner);
    ck_assert_int_eq(o.log_level, LOG_LEVEL_DEBUG);
    ck_assert_int_eq(PARSE("-learner=false", "-trace=1", "dir"), 0);
    ck_assert(!o.learner);
    ck_assert_int_eq(o.log_level, LOG_LEVEL_TRACE);
    ck_assert_wrong("-learner must be true or false, not \"maybe\"", "-learner=maybe", "dir");
}
END_TEST

START_TEST(help_and_version_need_nothing_else)
{
    ck_assert_int_eq(PARSE("-help"), 0);
    ck_assert(o.help);
    ck_assert_int_eq(PARSE("--version"), 0);
    ck_assert(o.version);
}
END_TEST

START_TEST(a_directory_is_required)
{
    ck_assert_wrong("Data path argument required", "-p", "1");
    ck_assert_wrong("Data path argument required", "");
    ck_assert_wrong("got \"a\" and \"b\"", "a", "b");
    ck_assert_int_eq(PARSE("--", "-dir"), 0); /* a value that looks like an option */
    ck_assert_str_eq(o.datadir, "-dir");
    ck_assert_int_eq(PARSE("-p", "1", "--", "--"), 0);
    ck_assert_str_eq(o.datadir, "--");
}
END_TEST

START_TEST(unknown_options_are_refused)
{
    ck_assert_wrong("unknown option -nonsense", "-nonsense", "dir");
    ck_assert_wrong("unknown option --por=1", "--por=1", "dir"); /* no abbreviations */
    ck_assert_wrong("unknown option -PORT: did you mean -port?", "-PORT", "1", "dir");
    ck_assert_wrong("unknown option -=1; -help", "-=1", "dir");
    ck_assert_wrong("--data-dir: the data directory is the last argument", "--data-dir", "dir");
    ck_assert_wrong("raftd's -cluster HOST:PORT", "--initial-cluster=a=http://a:2380", "dir");
    ck_assert_wrong("did you mean -join?", "-jion", "a", "dir");
    ck_assert_wrong("-port requires a value", "dir", "-port");
    ck_assert_wrong("-name requires a value", "-name=", "dir");
}
END_TEST

START_TEST(numbers_have_limits)
{
    ck_assert_wrong("-port must be a number from 1 to 65535, not \"0\"", "-port", "0", "dir");
    ck_assert_wrong("not \"65536\"", "-port", "65536", "dir");
    ck_assert_wrong("not \"80x\"", "-port", "80x", "dir");
    ck_assert_wrong("not \"-1\"", "-port=-1", "dir");
    ck_assert_wrong("not \"\"", "-port=", "dir");
    ck_assert_wrong("-threads", "-threads", "1", "dir");
    ck_assert_wrong("-heartbeat", "-heartbeat", "1", "dir");
}
END_TEST

START_TEST(prefix_quotas_are_a_sorted_list)
{
    static const struct {
        const char *value, *said;
    } wrong[] = {
        {"app/", "PREFIX=BYTES"},           {"app/=", "PREFIX=BYTES"},        {"app/=0", "from 1 to 16T"},
        {"app/=17T", "from 1 to 16T"},      {"app/=-1", "PREFIX=BYTES"},      {"app/:1G", "not \"app/:1G\""},
        {"a=1G b=1G", "PREFIX=BYTES"},      {"a=1G,,b=1G", "PREFIX=BYTES"},   {"=1G", "-max-db-size limits all keys"},
        {"app/*=1G", "without wildcards"},  {"'app/'=1G", "quotation marks"}, {"100%=1G", "write %25"},
        {"a=1,%61=2", "lists \"a\" twice"},
    };
    char text[400] = "";

    ck_assert_int_eq(PARSE("-max-prefix-size", "b%2C%3D=2K, /a/ = 1G,", "dir"), 0);
    ck_assert_uint_eq(o.quotas.count, 2);
    ck_assert(view_equal(quota_prefix(&o.quotas.items[1]), view_of_text("b,=")));
    ck_assert_uint_eq(o.quotas.items[0].max_bytes, 1 << 30);
    const uint64_t sum = quota_list_checksum(&o.quotas);
    ck_assert_int_eq(PARSE("-max-prefix-size", "/a/=1024M,b%2c%3d=2048", "dir"), 0);
    ck_assert_uint_eq(quota_list_checksum(&o.quotas), sum);
    ck_assert_int_eq(PARSE("-max-prefix-size", "/a/=2K,b%2c%3d=1G", "dir"), 0);
    ck_assert_uint_ne(quota_list_checksum(&o.quotas), sum);

    for (size_t i = 0; i < countof(wrong); i++)
        ck_assert_wrong(wrong[i].said, "-max-prefix-size", wrong[i].value, "dir");
    for (unsigned i = 0; i < QUOTAS_MAX; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%u=1,", i);
    ck_assert_int_eq(PARSE("-max-prefix-size", text, "dir"), 0);
    snprintf(text + strlen(text), sizeof text - strlen(text), "more=1");
    ck_assert_wrong("up to 32 prefixes", "-max-prefix-size", text, "dir");
    snprintf(text, sizeof text, "%0129d=1", 0);
    ck_assert_wrong("up to 128 bytes", "-max-prefix-size", text, "dir");
}
END_TEST

START_TEST(the_history_takes_a_quarter_of_the_store_at_most)
{
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_uint_eq(o.history_ms, 24 * 3600000);
    ck_assert_uint_eq(o.history_size, 1 << 30);
    ck_assert_int_eq(PARSE("-max-db-size", "16M", "dir"), 0);
    ck_assert_uint_eq(o.history_size, 4 << 20);
    ck_assert_int_eq(PARSE("-history-size", "16G", "-history-time", "7d", "dir"), 0);
    ck_assert_uint_eq(o.history_size, (uint64_t)16 << 30);
    ck_assert_uint_eq(o.history_ms, 7 * 24 * 3600000);
    ck_assert_wrong("at most 256M, a quarter of -max-db-size", "-history-size", "1G", "-max-db-size", "1G", "dir");
    ck_assert_wrong("-history-size must be a number from 64K", "-history-size", "0", "dir");
    ck_assert_wrong("-history-time must be a number from 1m", "-history-time", "59s", "dir");
    ck_assert_wrong("to 3650d, with its unit, as in 90m", "-history-time", "86400", "dir");
    ck_assert_wrong("with its unit", "-history-time", " 86400.0 ", "dir");
    ck_assert_wrong("did you mean -history-time?", "-history_time", "1h", "dir");
}
END_TEST

START_TEST(sizes_have_units)
{
    ck_assert_int_eq(PARSE("-max-value-size", "64KiB", "-max-db-size=2G", "dir"), 0);
    ck_assert_uint_eq(o.max_value_size, 65536);
    ck_assert_uint_eq(o.max_db_size, (uint64_t)2 << 30);
    ck_assert_wrong("-max-value-size", "-max-value-size", "33M", "dir");
    ck_assert_wrong("-max-db-size", "-max-db-size", "15M", "dir");
    ck_assert_wrong("-max-db-size", "-max-db-size", "1X", "dir");
    ck_assert_wrong("from 16M to 16T, in bytes", "-max-db-size", "1.5G", "dir");
    ck_assert_wrong("from 1 to 32M,", "-max-value-size", "64M", "dir");
    ck_assert_int_eq(PARSE("-max-value-size", "10m", "-max-db-size", "1g", "-log-max-size=10 MB", "dir"), 0);
    ck_assert_uint_eq(o.max_value_size, 10 << 20);
    ck_assert_uint_eq(o.max_db_size, 1 << 30);
    ck_assert_uint_eq(o.log_max_size, 10 << 20);
}
END_TEST

START_TEST(times_have_units)
{
    ck_assert_int_eq(PARSE("-heartbeat", "50ms", "-election-timeout", "1s", "-join-timeout=5m", "dir"), 0);
    ck_assert_uint_eq(o.heartbeat_ms, 50);
    ck_assert_uint_eq(o.election_ms, 1000);
    ck_assert_uint_eq(o.join_timeout_ms, 300000);
    ck_assert_int_eq(PARSE("-election-timeout", "0.5s", "-join-timeout", "1h30m", "dir"), 0);
    ck_assert_uint_eq(o.election_ms, 500);
    ck_assert_uint_eq(o.join_timeout_ms, 5400000);
    ck_assert_wrong("500ms, 1.5s", "-election-timeout", "0,5s", "dir");
    ck_assert_wrong("-election-timeout", "-election-timeout", "2m", "dir"); /* over its limit */
}
END_TEST

START_TEST(contradictory_options_are_refused)
{
    ck_assert_wrong("set -peer-port", "-port", "60000", "dir");
    ck_assert_int_eq(PARSE("-port", "60000", "-peer-port", "60001", "dir"), 0);
    ck_assert_wrong("must differ", "-port", "5", "-peer-port", "5", "dir");
    ck_assert_wrong("at most half", "-heartbeat", "100", "-election-timeout", "199", "dir");
    ck_assert_int_eq(PARSE("-heartbeat", "100", "-election-timeout", "200", "dir"), 0);
}
END_TEST

START_TEST(texts_are_validated)
{
    char name[100];

    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_wrong("-name must be", "-name", "a b", "dir");
    memset(name, 'n', sizeof name - 1);
    name[63] = '\0';
    ck_assert_int_eq(PARSE("-name", name, "dir"), 0);
    name[63] = 'n';
    name[64] = '\0';
    ck_assert_wrong("-name must be", "-name", name, "dir");
    ck_assert_wrong("-log-format must be text or json", "-log-format", "xml", "dir");
    ck_assert_int_eq(PARSE("-log-format=json", "dir"), 0);
    ck_assert_int_eq(o.log_format, LOG_FORMAT_JSON);
    ck_assert_wrong("-host must be a host name", "-host", "a/b", "dir");
    ck_assert_wrong("-host must be a host name", "-host", "a:b", "dir");
    ck_assert_int_eq(PARSE("-host", "::1", "dir"), 0);
    ck_assert_int_eq(PARSE("-host", "10.0.0.1", "dir"), 0);
    ck_assert_int_eq(PARSE("-bind", "*", "dir"), 0);
    ck_assert_str_eq(o.bind, ""); /* every address */
    ck_assert_int_eq(PARSE("-bind", "localhost", "dir"), 0);
    ck_assert_str_eq(o.bind, "127.0.0.1"); /* known without /etc/hosts */
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(each_target_of_join_is_an_address)
{
    char many[OPTIONS_JOIN_MAX + 10] = "";

    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_int_eq(PARSE("-host", "b", "-join", "a:1,[::1]:2,10.0.0.1:3", "dir"), 0);
    ck_assert_wrong("-join must be HOST:PORT", "-join", "a:1,,b:2", "dir");
    ck_assert_wrong("-join must be HOST:PORT", "-join", ",", "dir");
    ck_assert_wrong("-join must be HOST:PORT", "-join", "4002", "dir");
    ck_assert_wrong("[::1]:4001", "-join", "::1", "dir");
    ck_assert_wrong("-join must be HOST:PORT", "-join", "a:0x1", "dir");
    memset(many, 'a', 300);
    strcpy(many + 300, ":1"); /* one name that is too long */
    ck_assert_wrong("-join must be HOST:PORT", "-join", many, "dir");
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(a_target_without_a_port_has_the_default_one)
{
    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_int_eq(PARSE("-p", "4002", "-join", "localhost", "dir"), 0);
    ck_assert_str_eq(o.join, "localhost:4001");
    ck_assert_int_eq(PARSE("-host", "b", "-join", "http://a/,[::1],c:", "dir"), 0);
    ck_assert_str_eq(o.join, "a:4001,[::1]:4001,c:4001");
    ck_assert_int_eq(PARSE("-host", "b", "-cluster", "a,b,c", "dir"), 0);
    ck_assert_str_eq(o.cluster, "a:4001,b:4001,c:4001");
    ck_assert_int_eq(PARSE("--id", "2", "--cluster", "http://127.0.0.2,http://127.0.0.1", "--port", "3"), 0);
    ck_assert_str_eq(o.join, "127.0.0.2:9021");
    ck_assert_str_eq(o.cluster, "127.0.0.2:9021,127.0.0.1:9021");
    ck_assert_uint_eq(o.peer_port, 9021);
    ck_assert_int_eq(PARSE("-raft", ":1081", "-api", ":1091", "-join", "localhost"), 0);
    ck_assert_str_eq(o.join, "localhost:8080");
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(a_list_may_have_blanks_and_a_last_comma)
{
    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_int_eq(PARSE("-host", "b", "-join", " a:1, b:2 ,c:3\n d:4,\r\n", "dir"), 0);
    ck_assert_str_eq(o.join, "a:1,b:2,c:3,d:4");
    ck_assert_int_eq(PARSE("-cluster", "LOCALHOST, Localhost:2,", "dir"), 0);
    ck_assert_str_eq(o.cluster, "localhost:2,localhost:4001");
    ck_assert_uint_eq(o.id, 2);
    ck_assert_int_eq(PARSE("--cluster", "http://127.0.0.1:1, http://127.0.0.1:2,", "--port", "3"), 0);
    ck_assert_str_eq(o.join, "127.0.0.1:2");
    ck_assert_wrong("-join requires a value", "-join", " ", "dir");
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(a_list_of_targets_has_a_limit)
{
    char many[OPTIONS_JOIN_MAX + 10] = "";
    char program[] = "raftd", host[] = "-host=b", join[] = "-join", dir[] = "dir";
    char *argv[] = {program, host, join, many, dir, NULL};

    while (strlen(many) < OPTIONS_JOIN_MAX)
        strcat(many, "host:1,");
    strcat(many, "h:1");
    ck_assert_int_eq(options_parse(5, argv, &o, &why), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(why.text, "is too long"));
}
END_TEST

/* "0.0.0.0 and localhost are never advertised to members elsewhere". */
START_TEST(a_host_is_one_that_others_can_reach)
{
    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_wrong("-bind", "-host", "0.0.0.0", "dir");
    ck_assert_wrong("-bind", "-host", "::", "dir");
    ck_assert_wrong("set -host", "-join", "localhost:1,a:1", "dir");
    ck_assert_wrong("set -host", "-host", "127.0.0.1", "-join", "10.0.0.1:1", "dir");
    ck_assert_int_eq(PARSE("-host", "::1", "-join", "localhost:1,127.0.0.1:2", "dir"), 0);
    /* it may be a tunnel */
    ck_assert_int_eq(PARSE("-host", "a", "-join", "localhost:1", "dir"), 0);
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

/* The same at the start of the other profiles, in the words of their options. */
START_TEST(a_host_of_another_profile_is_one_that_others_can_reach)
{
    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_wrong("set the URL of this member in --cluster", "--cluster", "http://127.0.0.1:1,http://a:2", "--port",
                    "3");
    ck_assert_wrong("0.0.0.0", "--cluster", "http://0.0.0.0:1", "--port", "3");
    ck_assert_int_eq(PARSE("--id=2", "--cluster", "http://127.0.0.1:1,http://a:2", "--port", "3"), 0);
    ck_assert_wrong("set -raft", "-api", ":1", "-raft", ":2", "-join", "a:2");
    ck_assert_wrong("set -raft", "-api", "127.0.0.1:1", "-join", "10.0.0.1:2");
    ck_assert_int_eq(PARSE("-api", "10.0.0.2:1", "-raft", ":2", "-join", "10.0.0.1:2"), 0);
    ck_assert_int_eq(PARSE("-api", ":1", "-raft", "[2001:db8::1]:2", "-join", "a:2"), 0);
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(a_learner_joins)
{
    ck_assert_wrong("-learner needs -join", "-learner", "dir");
    ck_assert_int_eq(PARSE("-p", "2", "-learner", "-cluster", "localhost:2", "dir"), 0);
    ck_assert_int_eq(PARSE("-learner", "-join", "localhost:1", "dir"), 0);
    ck_assert(o.learner);
}
END_TEST

START_TEST(rejoin_needs_a_name_a_secret_and_other_members)
{
    ck_assert_wrong("-rejoin needs -name", "-rejoin", "-secret=s", "-join=:1", "dir");
    ck_assert_wrong("-rejoin needs -secret", "-rejoin", "-name=a", "-join=:1", "dir");
    ck_assert_wrong("-rejoin needs other members", "-rejoin", "-name=a", "-secret=s", "dir");
    ck_assert_wrong("-rejoin needs other members", "-rejoin", "-name=a", "-secret=s", "-cluster=localhost", "dir");
    ck_assert_int_eq(PARSE("-rejoin", "-name=a", "-secret=s", "-join=:1", "dir"), 0);
    ck_assert_uint_eq(o.rejoin_after_ms, 30000);
    ck_assert_int_eq(PARSE("-join=:1", "dir"), 0);
    ck_assert(!o.rejoin);
}
END_TEST

START_TEST(a_list_names_this_member_and_is_sorted)
{
    ck_assert_int_eq(PARSE("-p", "2", "-cluster", "localhost:3,http://localhost:1/,localhost:2", "dir"), 0);
    ck_assert_str_eq(o.cluster, "localhost:1,localhost:2,localhost:3");
    ck_assert_str_eq(o.join, "localhost:1,localhost:3");
    ck_assert_uint_eq(o.id, 2);
    ck_assert_uint_eq(o.cluster_size, 3);
    ck_assert_int_eq(PARSE("-p", "2", "-cluster", "localhost:2", "dir"), 0);
    ck_assert_ptr_null(o.join); /* alone */
    ck_assert_wrong("does not include this member", "-cluster", "localhost:2,localhost:3", "dir");
    ck_assert_wrong("twice", "-p", "2", "-cluster", "localhost:2,localhost:2", "dir");
    ck_assert_wrong("HOST:PORT", "-p", "2", "-cluster", "localhost:2,x:y", "dir");
    ck_assert_wrong("set -host", "-p", "2", "-cluster", "localhost:2,a:1", "dir");
    ck_assert_wrong("are mutually exclusive", "-p", "2", "-cluster", "localhost:2", "-join", "localhost:1", "dir");
    ck_assert_wrong("16 members", "-p", "2", "-cluster",
                    "l:1,l:2,l:3,l:4,l:5,l:6,l:7,l:8,l:9,l:10,l:11,l:12,l:13,l:14,l:15,l:16,l:17", "-host", "l", "dir");
}
END_TEST

START_TEST(client_certificates_need_tls_and_a_secret)
{
    ck_assert_int_eq(PARSE("-tls-cert", "c", "-tls-client-ca", "ca", "dir"), 0);
    ck_assert_str_eq(o.tls_client_ca, "ca");
    ck_assert_int_eq(PARSE("-raft", ":1081", "-api", ":1091", "-tls-cert", "c", "-tls-client-ca", "ca"), 0);
    ck_assert_wrong("-tls-client-ca needs -tls-cert", "-tls-client-ca", "ca", "dir");
    ck_assert_wrong("-tls-client-ca needs -tls-cert", "-raft", ":1081", "-api", ":1091", "-tls-client-ca", "ca");
    ck_assert_wrong("-tls-client-ca needs -secret or -peer-cert in a cluster", "-tls-cert", "c", "-tls-client-ca", "ca",
                    "-join", "localhost:2", "dir");
    ck_assert_wrong("-tls-client-ca needs -secret or -peer-cert:", "-tls-cert", "c", "-tls-client-ca", "ca", "-host",
                    "alpha", "dir");
    ck_assert_wrong("use -tls-client-ca FILE", "--client-cert-auth", "dir");
    ck_assert_wrong("use -tls-client-ca FILE", "--trusted-ca-file=ca", "dir");
    ck_assert_wrong("calls it -tls-cert", "--cert-file", "c", "dir");
    ck_assert_wrong("-peer-cert needs -peer-ca", "-peer-cert=c", "dir");
    ck_assert_wrong("-peer-ca needs -peer-cert", "-peer-ca=ca", "dir");
    ck_assert_wrong("-peer-key needs -peer-cert", "-peer-key=k", "dir");
    ck_assert_wrong("are alternatives", "-peer-cert=c", "-peer-ca=ca", "-secret=s", "dir");
    ck_assert_wrong("-secret FILE", "--peer-client-cert-auth=true", "dir");
}
END_TEST

START_TEST(a_list_may_name_ports_that_speak_tls)
{
    ck_assert_int_eq(PARSE("-join", "https://localhost,localhost:2,https://[::1]:3/", "dir"), 0);
    ck_assert_str_eq(o.join, "https://localhost:4001,localhost:2,https://[::1]:3");
    /* Members compare their lists, which are the same with and without it. */
    ck_assert_int_eq(PARSE("-cluster", "https://localhost:3,localhost:1,https://localhost", "dir"), 0);
    ck_assert_str_eq(o.cluster, "localhost:1,localhost:3,localhost:4001");
    ck_assert_str_eq(o.join, "https://localhost:1,https://localhost:3");
    ck_assert_uint_eq(o.id, 3);
    /* The port for members speaks no TLS for clients. */
    ck_assert_wrong("HOST:PORT", "--cluster", "https://127.0.0.1:1,http://127.0.0.1:2", "--port", "3");
    ck_assert_wrong("HOST:PORT", "-raft", ":1081", "-api", ":1091", "-join", "https://localhost:1");
    ck_assert_wrong("-tls-key needs -tls-cert", "-tls-key", "k.pem", "dir");
    ck_assert_int_eq(PARSE("-tls-cert", "c.pem", "-tls-ca", "ca.pem", "dir"), 0);
    ck_assert_str_eq(o.tls_cert, "c.pem");
}
END_TEST

/* ---- the environment ---- */

START_TEST(the_environment_comes_before_the_command_line)
{
    setenv("RAFTD_PORT", "55", 1);
    setenv("RAFTD_MAX_VALUE_SIZE", "2K", 1);
    setenv("RAFTD_LEARNER", "1", 1);
    setenv("RAFTD_NAME", "env", 1);
    ck_assert_int_eq(PARSE("-join=:1", "dir"), 0);
    ck_assert_uint_eq(o.port, 55);
    ck_assert_uint_eq(o.max_value_size, 2048);
    ck_assert(o.learner);
    ck_assert_str_eq(o.name, "env");
    ck_assert_int_eq(PARSE("-port", "56", "-learner=false", "dir"), 0);
    ck_assert_uint_eq(o.port, 56);
    ck_assert(!o.learner);
    setenv("RAFTD_PORT", "nonsense", 1);
    ck_assert_wrong("RAFTD_PORT must be a number", "dir");
    ck_assert_int_eq(PARSE("-p", "56", "-join=:1", "dir"), 0); /* then it has no effect */
    ck_assert_int_eq(PARSE("-help"), 0);
    unsetenv("RAFTD_PORT");
    unsetenv("RAFTD_MAX_VALUE_SIZE");
    unsetenv("RAFTD_LEARNER");
    unsetenv("RAFTD_NAME");
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_uint_eq(o.port, 4001);
}
END_TEST

START_TEST(windows_line_ends_are_no_part_of_a_variable)
{
    setenv("RAFTD_PORT", "55\r", 1);
    setenv("RAFTD_DATADIR", "/a b \r", 1);
    ck_assert_int_eq(PARSE("-check"), 0);
    ck_assert_uint_eq(o.port, 55);
    ck_assert_str_eq(o.datadir, "/a b");
    unsetenv("RAFTD_PORT");
    unsetenv("RAFTD_DATADIR");
}
END_TEST

START_TEST(an_empty_variable_is_not_set)
{
    static const char *const names[] = {"RAFTD_PORT", "RAFTD_JOIN", "RAFTD_LEARNER", "RAFTD_MAX_DB_SIZE",
                                        "HTTP_SERVER_PORT"};

    clearenv(); /* RAFTD_NO_INSTALL and the like are no options */
    for (size_t i = 0; i < countof(names); i++)
        setenv(names[i], i % 2 == 0 ? "" : " ", 1);
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_uint_eq(o.port, 4001);
    ck_assert_ptr_null(o.join);
    ck_assert_str_eq(o.unknown_variables, "");
    ck_assert_wrong("Data path argument required", "-v"); /* no other profile */
    for (size_t i = 0; i < countof(names); i++)
        unsetenv(names[i]);
}
END_TEST

/* Kubernetes sets them in every pod, for each Service of the namespace. */
START_TEST(the_variables_of_a_service_are_no_options)
{
    static const char *const names[] = {"RAFTD_PORT",      "RAFTD_PORT_4001_TCP", "RAFTD_PORT_4001_TCP_ADDR",
                                        "RAFTD_PEER_PORT", "RAFTD_SERVICE_PORT",  "RAFTD_CLIENT_PORT"};

    for (size_t i = 0; i < countof(names); i++)
        setenv(names[i], "tcp://10.96.0.7:4001", 1);
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_uint_eq(o.port, 4001);
    ck_assert_uint_eq(o.peer_port, 14001);
    ck_assert_ptr_nonnull(strstr(o.unknown_variables, "RAFTD_PORT (set by Kubernetes"));
    ck_assert_ptr_nonnull(strstr(o.unknown_variables, "RAFTD_PEER_PORT (set by Kubernetes"));
    ck_assert_ptr_null(strstr(o.unknown_variables, "_TCP"));
    ck_assert_ptr_null(strstr(o.unknown_variables, "SERVICE_PORT"));
    ck_assert_ptr_null(strstr(o.unknown_variables, "CLIENT"));
    ck_assert_int_eq(PARSE("-p", "7", "dir"), 0);
    ck_assert_uint_eq(o.port, 7);
    for (size_t i = 0; i < countof(names); i++)
        unsetenv(names[i]);
    setenv("RAFTD_JOIN", "tcp://a:1", 1); /* of another program */
    ck_assert_wrong("RAFTD_JOIN", "dir");
    unsetenv("RAFTD_JOIN");
}
END_TEST

START_TEST(the_directory_may_come_from_the_environment)
{
    clearenv(); /* RAFTD_NO_INSTALL and the like are no options */
    setenv("RAFTD_DATADIR", "/of/the/service", 1);
    ck_assert_int_eq(PARSE("-check"), 0);
    ck_assert_str_eq(o.datadir, "/of/the/service");
    ck_assert(o.check);
    ck_assert_str_eq(o.unknown_variables, "");
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_str_eq(o.datadir, "dir");
    ck_assert(!o.check);
    ck_assert_wrong("Data path argument required", "");
    /* otherwise that of raftexample */
    ck_assert_int_eq(PARSE("-cluster=localhost:4001", "-port=4001"), 0);
    ck_assert_int_eq(o.profile, PROFILE_RAFTD);
    ck_assert_int_eq(PARSE("-api=:1"), 0);
    ck_assert_ptr_nonnull(strstr(o.unknown_variables, "RAFTD_DATADIR"));
    unsetenv("RAFTD_DATADIR");
}
END_TEST

START_TEST(errors_name_the_variables)
{
    setenv("RAFTD_HOST", "a/b", 1);
    ck_assert_wrong("set in the environment: RAFTD_HOST", "dir");
    ck_assert_wrong("-host must be a host name", "-h", "c/d", "dir");
    ck_assert_ptr_null(strstr(why.text, "RAFTD_HOST"));
    unsetenv("RAFTD_HOST");
}
END_TEST

START_TEST(unknown_variables_of_the_environment_are_reported)
{
    setenv("RAFTD_COLOUR", "55", 1);
    setenv("RAFTD_LEARNER", "0", 1);
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_ptr_nonnull(strstr(o.unknown_variables, "RAFTD_COLOUR"));
    ck_assert_ptr_null(strstr(o.unknown_variables, "RAFTD_LEARNER"));
    ck_assert_int_eq(PARSE("-api=:1"), 0); /* shaj13 has no such option */
    ck_assert_ptr_nonnull(strstr(o.unknown_variables, "RAFTD_LEARNER"));
    unsetenv("RAFTD_COLOUR");
    unsetenv("RAFTD_LEARNER");
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_ptr_null(strstr(o.unknown_variables, "RAFTD_COLOUR"));
}
END_TEST

static const struct {
    const char *name, *value;
    const char *error; /* NULL: it is ignored */
} variables[] = {
    {"RAFTD_USERS_FILE", "users", "unknown variable RAFTD_USERS_FILE: did you mean RAFTD_USERS?"},
    {"RAFTD_USERSFILE", "users", "RAFTD_USERS?"},
    {"RAFTD_USER", "users", "RAFTD_USERS?"},
    {"RAFTD_USER_FILE", "users", "RAFTD_USERS?"},
    {"RAFTD_SECERTPATH", "secret", "RAFTD_SECRET?"},
    {"raftd_users", "users", "RAFTD_USERS?"},
    {"RAFTD__USERS", "users", "RAFTD_USERS?"},
    {"RAFTD_SECERT", "secret", "RAFTD_SECRET?"},
    {"RAFTD_TLSCLIENTCA", "ca", "RAFTD_TLS_CLIENT_CA?"},
    {"RAFTD_TLS-CLIENT-CA", "ca", "RAFTD_TLS_CLIENT_CA?"},
    {"RAFTD_TLS_CERTIFICATE", "cert", "RAFTD_TLS_CERT?"},
    {"RAFTD_BACKUP_KEEP_DAILY_N", "1", "RAFTD_BACKUP_KEEP_DAILY?"},
    {"RAFTD_PORT_NUMBER", "1", "RAFTD_PORT?"},
    {"RAFTD_DATA_DIR", "data", "RAFTD_DATADIR?"},
    {"RAFTD_CLIENT_CERT_AUTH", "true", "use -tls-client-ca"},
    {"RAFTD_USERS_FILE", "", NULL},
    {"RAFTD_", "1", NULL},
    {"RAFTD_VENDOR", "1", NULL},
    {"RAFTD_KEY", "lock/a", NULL}, /* from raftctl lock */
    {"RAFT_USERS", "of another program", NULL},
    {"RAFTD_METRICS_SERVICE_HOST", "10.96.0.7", NULL},
    {"RAFTD_METRICS_SERVICE_PORT_HTTP", "2381", NULL},
    {"RAFTD_METRICS_PORT", "tcp://10.96.0.7:2381", NULL},
    {"RAFTD_CLUSTER_PORT", "udp://10.96.0.7:53", NULL},
    {"RAFTD_PORT_4001_TCP_PROTO", "tcp", NULL},
    {"RAFTD_ADMIN_PORT_53_UDP_PORT", "53", NULL},
};

START_TEST(a_variable_that_resembles_an_option_is_refused)
{
    for (size_t i = 0; i < countof(variables); i++) {
        setenv(variables[i].name, variables[i].value, 1);
        if (variables[i].error != NULL)
            ck_assert_wrong(variables[i].error, "-check", "dir");
        else
            ck_assert_msg(PARSE("dir") == 0, "%s", why.text);
        unsetenv(variables[i].name);
    }
    setenv("RAFTD_JOIN_TIMEOUT", "1s", 1); /* raftexample has only -join */
    ck_assert_int_eq(PARSE("-cluster=localhost:1", "-port=2"), 0);
    unsetenv("RAFTD_JOIN_TIMEOUT");
}
END_TEST

START_TEST(a_peer_port_beyond_loopback_needs_authentication_or_trust)
{
    static const char advice[] = "-secret or -peer-cert";

    ck_assert_wrong(advice, "-host", "10.0.0.1", "dir");
    ck_assert_wrong(advice, "-host", "a", "-tls-cert", "f", "dir");
    ck_assert_wrong(advice, "-bind", "*", "dir");
    ck_assert_wrong(advice, "-bind", "0.0.0.0", "dir");
    ck_assert_wrong(advice, "-raft", "10.0.0.1:1", "-api", ":2");
    ck_assert_wrong(advice, "-cluster", "http://a:1", "-port", "2");
    ck_assert_wrong(advice, "-host", "a", "-trusted-network=false", "dir");
    ck_assert_wrong("-users needs -secret", "-host", "a", "-trusted-network", "-users", "f", "dir");
    ck_assert_int_eq(PARSE("-host", "a", "-bind", "127.0.0.1", "dir"), 0);
    ck_assert_int_eq(PARSE("-host", "a", "-secret", "f", "dir"), 0);
    ck_assert_int_eq(PARSE("-host", "a", "-peer-cert", "f", "-peer-ca", "f", "dir"), 0);
    ck_assert_int_eq(PARSE("-host", "a", "-trusted-network", "dir"), 0);
    ck_assert_int_eq(PARSE("-raft", ":1", "-api", ":2"), 0);
}
END_TEST

START_TEST(allowed_hosts_are_names_or_urls)
{
    ck_assert_int_eq(PARSE("-allowed-hosts", " a.example, https://b.example:8443/ c.example:80,\r\n", "dir"), 0);
    ck_assert_str_eq(o.allowed_hosts, "a.example,b.example,c.example");
    ck_assert_int_eq(PARSE("-allowed-hosts=*", "dir"), 0);
    ck_assert_str_eq(o.allowed_hosts, "*");
    ck_assert_wrong("complete names", "-allowed-hosts=*.example", "dir");
    ck_assert_wrong("complete names", "-allowed-hosts=,", "dir");
    ck_assert_wrong("given twice", "-allowed-hosts=a.example", "-allowed-hosts=b.example", "dir");
}
END_TEST

/* ---- other profiles ---- */

START_TEST(raftexamples_command_line_is_recognised)
{
    ck_assert_int_eq(PARSE("--id", "2", "--cluster",
                           "http://127.0.0.1:1001,http://127.0.0.1:1002,http://localhost:1003", "--port", "1022"),
                     0);
    ck_assert_int_eq(o.profile, PROFILE_RAFTEXAMPLE);
    ck_assert_uint_eq(o.port, 1022);
    ck_assert_uint_eq(o.peer_port, 1002);
    ck_assert_str_eq(o.host, "127.0.0.1");
    ck_assert_str_eq(o.join, "127.0.0.1:1001,localhost:1003");
    ck_assert_str_eq(o.name, "2");
    ck_assert_str_eq(o.datadir, "raftexample-2");
    ck_assert_uint_eq(o.log_max_entries, 20000);
    ck_assert_wrong("does not match any of the 1 URLs", "--id", "2", "--cluster", "http://127.0.0.1:1001", "--port",
                    "1022");
    ck_assert_wrong("unknown option --id=2", "--id=2", "--cluster=http://a:1,http://b:2", "-port=3", "--", "dir");
}
END_TEST

START_TEST(raftexamples_defaults_are_its_own)
{
    char program[] = "/usr/libexec/raftd/raftexample", join[] = "--join=true";
    char *argv[] = {program, NULL, NULL};

    ck_assert_int_eq(options_parse(1, argv, &o, &why), 0);
    ck_assert_int_eq(o.profile, PROFILE_RAFTEXAMPLE);
    ck_assert_uint_eq(o.id, 1);
    ck_assert_uint_eq(o.port, 9121);
    ck_assert_uint_eq(o.peer_port, 9021);
    ck_assert_str_eq(o.host, "127.0.0.1");
    ck_assert_str_eq(o.datadir, "raftexample-1");
    ck_assert(!o.joins);
    argv[1] = join;
    ck_assert_int_eq(options_parse(2, argv, &o, &why), 0);
    ck_assert(o.joins);
}
END_TEST

START_TEST(shaj13s_too)
{
    setenv("RAFTD_TRUSTED_NETWORK", "1", 1);
    ck_assert_int_eq(PARSE("-raft", ":1081", "-api", "127.0.0.1:1091", "-state_dir", "d", "-join", "127.0.0.1:1080"),
                     0);
    ck_assert_int_eq(o.profile, PROFILE_SHAJ13);
    ck_assert_uint_eq(o.port, 1091);
    ck_assert_uint_eq(o.peer_port, 1081);
    ck_assert_str_eq(o.datadir, "d");
    ck_assert_str_eq(o.join, "127.0.0.1:1080");
    ck_assert_str_eq(o.host, "127.0.0.1"); /* -raft names no host */
    ck_assert_str_eq(o.client_bind, "127.0.0.1");
    ck_assert_int_eq(PARSE("-raft", "10.0.0.1:1081", "-api", ":1091"), 0);
    ck_assert_str_eq(o.host, "10.0.0.1");
    ck_assert_str_eq(o.client_bind, "");
    ck_assert_int_eq(PARSE("-api=:1091"), 0);
    ck_assert_str_eq(o.host, "localhost");
    ck_assert_uint_eq(o.peer_port, 8080);
    ck_assert_wrong("-api must be", "-api", "x", "-raft", ":1");
    unsetenv("RAFTD_TRUSTED_NETWORK");
}
END_TEST

START_TEST(balsas_environment_counts_without_a_directory)
{
    setenv("HTTP_SERVER_PORT", "1071", 1);
    ck_assert_wrong("RAFT_NODE_ID", "-v");
    setenv("RAFT_SERVER_PORT", "1072", 1);
    setenv("RAFT_NODE_ID", "node1", 1);
    setenv("RAFT_VOLUME_DIR", "vol", 1);
    ck_assert_int_eq(PARSE("-v"), 0);
    ck_assert_int_eq(o.profile, PROFILE_BALSA);
    ck_assert_uint_eq(o.port, 1071);
    ck_assert_uint_eq(o.peer_port, 1072);
    ck_assert_str_eq(o.datadir, "vol");
    /* a value is no directory */
    ck_assert_int_eq(PARSE("-raft-node-id", "node2", "-threads", "9"), 0);
    ck_assert_int_eq(o.profile, PROFILE_BALSA);
    ck_assert_str_eq(o.name, "node2");
    ck_assert_int_eq(PARSE("-p", "4001", "dir"), 0); /* ours */
    ck_assert_int_eq(o.profile, PROFILE_RAFTD);
    ck_assert_int_eq(PARSE("dir"), 0);
    ck_assert_int_eq(o.profile, PROFILE_RAFTD);
    ck_assert_uint_eq(o.port, 4001);
    unsetenv("HTTP_SERVER_PORT");
    unsetenv("RAFT_SERVER_PORT");
    unsetenv("RAFT_NODE_ID");
    unsetenv("RAFT_VOLUME_DIR");
    ck_assert_int_eq(PARSE("-http-server-port", "1071", "-raft-server-port=1072", "--raft-node-id", "node1",
                           "-raft-volume-dir", "vol"),
                     0);
    ck_assert_int_eq(o.profile, PROFILE_BALSA);
    ck_assert_uint_eq(o.port, 1071);
    ck_assert_str_eq(o.datadir, "vol");
}
END_TEST

static enum err load_env_file(const char *text)
{
    const int fd = memfd_create("options", MFD_CLOEXEC);
    char path[32];
    enum err err;

    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    unsetenv("A");
    err = env_file_load(path, &why);
    close(fd);
    return err;
}

/* The rules are those of EnvironmentFile in systemd.exec(5). */
START_TEST(a_file_of_variables_is_read_as_by_systemd)
{
    static const struct {
        const char *text, *value;
    } cases[] = {
        {"A=b", "b"},
        {" A = b c \r\n", "b c"},
        {"A=a\nA=\n", ""},
        {"A=b\n#A=c\n ;A=d\n# a \\\n# b\n", "b"},
        {"\xef\xbb\xbf# a comment\nA=b\n", "b"},
        {"A=b # c\n", "b # c"},
        {"A=$HOME/$(hostname)\n", "$HOME/$(hostname)"},
        {"A=b,\\\n c\\ \n", "b, c "},
        {"A=b\"c\"\n", "b\"c\""},
        {"A='b\\\n' \"c\" d\n", "b\\\ncd"},
        {"A=\"\\\"\\$\\n\\\nb \"\n", "\"$\\nb "},
        {"A=b \\", "b "},
    };

    for (size_t i = 0; i < countof(cases); i++) {
        ck_assert_msg(load_env_file(cases[i].text) == 0, "%s", why.text);
        ck_assert_pstr_eq(getenv("A"), cases[i].value);
    }
}
END_TEST

START_TEST(a_line_that_systemd_would_lose_is_an_error)
{
    static const struct {
        const char *text, *said;
    } cases[] = {
        {"# a\n\nexport A=b\n", ":3: systemd ignores a line with \"export\""},
        {"A: b\n", ":1: systemd ignores"},
        {"A=b,\r\n  c\r\n", ":2: systemd ignores"},
        {"A=b,\\\r\n  c\r\n", ":2: systemd ignores"},
        {"1A=b\n", ":1: systemd ignores"},
        {"\xef\xbb\xbf"
         "A=b\n",
         "byte-order mark"},
        {"\xef\xbb\xbf#A='\nA=b\n", "byte-order mark"},
        {"# a \\\nA=b\n", ":1: the comment ends with a backslash"},
        {"A=\"b\nB=c\n", ":1: unterminated quote"},
        {"A=\xe9\n", "not UTF-8"},
    };

    for (size_t i = 0; i < countof(cases); i++) {
        ck_assert_int_eq(load_env_file(cases[i].text), ERR_INVALID);
        ck_assert_msg(strstr(why.text, cases[i].said) != NULL, "%s", why.text);
    }
}
END_TEST

START_TEST(started_as_etcd_advice_names_flags_and_variables)
{
    advice_set_renamer(flags_rename_option);
    why_printf(&why, "-host (-peer-ca), -cluster or -join, -join-timeout, -rejoin; ulimit -v --name a-name %s",
               "-host");
    advice_set_renamer(NULL);
    ck_assert_str_eq(why.text, "--initial-advertise-peer-urls (--peer-trusted-ca-file), --initial-cluster, "
                               "RAFTD_JOIN_TIMEOUT, RAFTD_REJOIN=1; ulimit -v --name a-name -host");
}
END_TEST

TEST_MAIN("options", a_file_of_variables_is_read_as_by_systemd, a_line_that_systemd_would_lose_is_an_error,
          raftexamples_defaults_are_its_own, raftexamples_command_line_is_recognised, shaj13s_too,
          balsas_environment_counts_without_a_directory, the_defaults_are_those_of_the_manual,
          heartbeats_are_scaled_with_the_election_timeout, options_come_in_four_forms,
          flags_need_no_value_but_may_have_one, help_and_version_need_nothing_else, a_directory_is_required,
          unknown_options_are_refused, numbers_have_limits, the_history_takes_a_quarter_of_the_store_at_most,
          prefix_quotas_are_a_sorted_list, sizes_have_units, times_have_units, contradictory_options_are_refused,
          texts_are_validated, each_target_of_join_is_an_address, a_target_without_a_port_has_the_default_one,
          a_list_may_have_blanks_and_a_last_comma, a_list_of_targets_has_a_limit, a_host_is_one_that_others_can_reach,
          a_list_names_this_member_and_is_sorted, a_list_may_name_ports_that_speak_tls,
          client_certificates_need_tls_and_a_secret, a_host_of_another_profile_is_one_that_others_can_reach,
          a_learner_joins, rejoin_needs_a_name_a_secret_and_other_members,
          the_environment_comes_before_the_command_line, windows_line_ends_are_no_part_of_a_variable,
          an_empty_variable_is_not_set, the_variables_of_a_service_are_no_options,
          the_directory_may_come_from_the_environment, errors_name_the_variables,
          unknown_variables_of_the_environment_are_reported, a_variable_that_resembles_an_option_is_refused,
          a_peer_port_beyond_loopback_needs_authentication_or_trust, allowed_hosts_are_names_or_urls,
          started_as_etcd_advice_names_flags_and_variables)
