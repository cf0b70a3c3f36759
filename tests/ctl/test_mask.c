/* The secrets that a preview hides within a value. */
#include <stdcountof.h>
#include <stdlib.h>

#include "../suite.h"
#include "base/bytes.h"
#include "ctl/key_sets/mask.h"

#define M "********"

static struct bytes masked(struct view value)
{
    struct bytes out = {.limit = BYTES_NO_LIMIT};

    mask_append(&out, value);
    bytes_append_char(&out, '\0');
    return out;
}

static void assert_masked(struct view value, const char *expected)
{
    struct bytes out = masked(value);

    ck_assert_str_eq((const char *)out.data, expected);
    bytes_clear(&out);
}

START_TEST(secrets_are_masked_and_the_rest_is_kept)
{
    static const char *const rows[][2] = {
        {"a\n-----BEGIN EC PRIVATE KEY-----\nx\nyy\n-----END EC PRIVATE KEY-----\nb",
         "a\n-----BEGIN EC PRIVATE KEY-----\n" M "\n" M "\n-----END EC PRIVATE KEY-----\nb"},
        {"-----BEGIN PGP PRIVATE KEY BLOCK-----\r\nx\r\n", "-----BEGIN PGP PRIVATE KEY BLOCK-----\r\n" M "\r\n"},
        {"{\"k\":\"-----BEGIN PRIVATE KEY-----\\nx\\n-----END PRIVATE KEY-----\"}",
         "{\"k\":\"-----BEGIN PRIVATE KEY-----" M "-----END PRIVATE KEY-----\"}"},
        {"private_key: -----BEGIN PRIVATE KEY-----\nx\n-----END ", "private_key: " M "\n" M "\n-----END "},
        {"# key\nAGE-SECRET-KEY-1X\n", "# key\n" M "\n"},
        {"tls.key: LS0tLS1CRUdJTiB+/==\nb: 1", "tls.key: " M "\nb: 1"},

        {"postgres://shop:x@db/shop", "postgres://shop:" M "@db/shop"},
        {"redis://:x@db:6379", "redis://:" M "@db:6379"},
        {"a://u:x/y@z@h b@c", "a://u:" M "@h b@c"},
        {"a://u@corp:123@h", "a://u@corp:" M "@h"},
        {"a://u:x@h,a://v:y@i", "a://u:" M "@h,a://v:" M "@i"},
        {"\"a:\\/\\/u:x@h\"", "\"a:\\/\\/u:" M "@h\""},
        {"jdbc:a://h/db?user=u&password=x&y", "jdbc:a://h/db?user=u&password=" M},

        {"{\"host\": \"db\", \"password\": \"x\", \"port\": 1}",
         "{\"host\": \"db\", \"password\": \"" M "\", \"port\": 1}"},
        {"{\"apiKey\":\"x\\\", y\"}", "{\"apiKey\":\"" M "\"}"},
        {"{\n \"secrets\": {\n  \"a\": 1\n },\n \"b\": 2\n}", "{\n \"secrets\": " M "\n  " M "\n },\n \"b\": 2\n}"},
        {"\"{\\\"token\\\":\\\"x\\\"}\"", "\"{\\\"token\\\":" M},
        {"export DB_PASS=x y\r\nHOST=db\r\n", "export DB_PASS=" M "\r\nHOST=db\r\n"},
        {"db.password = x\\\ny\nb = 1", "db.password = " M "\n" M "\nb = 1"},
        {"TOKEN='x\ny'\nB=1", "TOKEN='" M "\n" M "'\nB=1"},
        {"token: 'x''y' # c", "token: '" M "' # c"},
        {"token: \"x\nb: 1", "token: \"" M "\n" M},
        {"token = \"\"\"\nx\" y\n\"\"\"\nb = 1", "token = \"\"\"\n" M "\n\"\"\"\nb = 1"},
        {"a:\n  secret: |\n    x\n\n    y\n  b: 1", "a:\n  secret: " M "\n    " M "\n\n    " M "\n  b: 1"},
        {"tokens:\n- x\n- y\nb: 1", "tokens:\n" M "\n" M "\nb: 1"},
        {"- pass: x\n  user: u\n- user: v", "- pass: " M "\n  user: u\n- user: v"},
        {"- name: DB_PASSWORD\n  value: x\n- name: A\n  value: b",
         "- name: DB_PASSWORD\n  value: " M "\n- name: A\n  value: b"},
        {"<add key=\"Password\" value=\"x\"/>", "<add key=\"Password\" value=\"" M "\"/>"},
        {"<password>x</password>\n<b/>", "<password>" M "\n<b/>"},
        {"<password a=\"b\">x</password>", "<password a=\"b\">" M},
        {"<entry key=\"a.pwd\">x</entry>", "<entry key=\"a.pwd\">" M},
        {"<name>pwd</name><value>x</value>", "<name>pwd</name><value>" M},
        {"{\"token_ttl\":30,\"replicas\":3}", "{\"token_ttl\":" M ",\"replicas\":3}"},
        {"secret.keys[1].a=x\n token:y", "secret.keys[1].a=" M "\n " M},
        {"a=1\ntoken:y", "a=1\ntoken:" M},
        {"pw=trueX", "pw=" M},
        {"run --password x", "run --password " M},
        {"Authorization: Bearer x", "Authorization: " M},
        {"kind: Secret\ndata:\n  a: x\nstringData:\n  b: |\n    y\ntype: t",
         "kind: Secret\ndata:\n  " M "\nstringData:\n  " M "\n    " M "\ntype: t"},
        {"data: {a: x}\r\nkind: 'Secret'\r\n", "data: " M "\r\nkind: 'Secret'\r\n"},
        {"{\"kind\":\"Secret\",\"data\":{\"a\":\"x\"}}", "{\"kind\":\"Secret\",\"data\":" M},
        {"kind: SecretStore\ndata:\n  a: b", "kind: SecretStore\ndata:\n  a: b"},
        {"APP_KEY=x\nsigningKey=y", "APP_KEY=" M "\nsigningKey=" M},
        {"dsn: u:x@y@tcp(h:1)/d", "dsn: u:" M "@tcp(h:1)/d"},
        {"$c['pwd'] => 'x';", "$c['pwd'] => '" M "';"},
    };

    for (size_t i = 0; i < countof(rows); i++)
        assert_masked(view_of_text(rows[i][0]), rows[i][1]);
}
END_TEST

START_TEST(other_values_are_unchanged)
{
    static const char *const rows[] = {
        "",
        "-----BEGIN CERTIFICATE-----\nx\n-----END CERTIFICATE-----\n",
        "ssh://git@host:22/a",
        "http://host:8080/a@b",
        "http://[::1]:80/a@b",
        "http://host/a:b@c",
        "bypass: 1\nproxy_pass http://a;",
        "a token expires",
        "{\"use_token\":true,\"pw\":null, \"key\": 1, \"monkey\": 2}",
        "image: vault/secrets-operator:1.2\nurl: http://token-service:80",
        "password=\nuser=u",
        "{\"password\": \"\", \"user\": \"u\"}",
    };

    for (size_t i = 0; i < countof(rows); i++)
        assert_masked(view_of_text(rows[i]), rows[i]);
}
END_TEST

START_TEST(utf16_with_a_secret_is_masked_as_a_whole)
{
    static const char value[] = "p\0w\0=\0x\0";

    assert_masked(view_of(value, sizeof value - 1), M);
}
END_TEST

static size_t count_newlines(struct view text)
{
    size_t count = 0;

    for (size_t i = 0; i < text.size; i++)
        count += text.data[i] == '\n';
    return count;
}

/* A diff prints the masked line that has the number of the real line. */
START_TEST(masking_keeps_the_lines)
{
    static const char *const pieces[] = {"pw", "value", "--pw", "@tcp(",     "1",
                                         ",",  "true",  "/",    ":",         "=",
                                         " ",  "\n",    "\r\n", "\r",        "\"",
                                         "'",  "\\",    "- ",   "://",       "@",
                                         "<",  ">",     "x",    "-----END ", "-----BEGIN PRIVATE KEY"};
    unsigned seed = 1;

    for (int round = 0; round < 20000; round++) {
        struct bytes value = {.limit = BYTES_NO_LIMIT};

        for (int count = rand_r(&seed) % 12; count >= 0; count--)
            bytes_append_text(&value, pieces[(size_t)rand_r(&seed) % countof(pieces)]);
        struct bytes out = masked(bytes_view(&value));
        if (count_newlines(bytes_view(&out)) != count_newlines(bytes_view(&value)))
            ck_abort_msg("%.*s", (int)value.size, value.data);
        if ((out.data[out.size - 2] == '\n') != (value.data[value.size - 1] == '\n'))
            ck_abort_msg("the last line of %.*s", (int)value.size, value.data);
        bytes_clear(&out);
        bytes_clear(&value);
    }
}
END_TEST

TEST_MAIN("mask", secrets_are_masked_and_the_rest_is_kept, other_values_are_unchanged,
          utf16_with_a_secret_is_masked_as_a_whole, masking_keeps_the_lines)
