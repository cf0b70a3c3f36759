/* The cache of correct passwords and the throttling of wrong ones, on virtual time. */
#include <stdio.h>

#include "../suite.h"
#include "auth/limits.h"
#include "auth/login_cache.h"

#define HERE  "10.0.0.1"
#define THERE "10.0.0.2"

static struct login_cache *cache;
static uint64_t now_ms;

static struct login_key key_of(const char *name, const char *password, const char *ip)
{
    return login_key_of(cache, &(struct login){view_of_text(name), view_of_text(password), ip}, "$2b$hash");
}

static enum login_verdict ask(const char *name, const char *password, const char *ip)
{
    const struct login_key key = key_of(name, password, ip);

    return login_cache_lookup(cache, &key, now_ms);
}

static void log_in(const char *name, const char *ip)
{
    const struct login_key key = key_of(name, "correct", ip);

    ck_assert_int_ne(login_cache_lookup(cache, &key, now_ms), LOGIN_THROTTLED);
    login_cache_confirm(cache, &key);
}

/* Another string each time, valid until the next call. */
static const char *unique(void)
{
    static char text[16];
    static unsigned count;

    snprintf(text, sizeof text, "%u", count++);
    return text;
}

static unsigned count_guesses(const char *name, const char *ip)
{
    unsigned count = 0;

    for (unsigned i = 0; i < 1000; i++)
        count += ask(name, unique(), ip) != LOGIN_THROTTLED;
    return count;
}

static void begin(void)
{
    login_cache_free(cache);
    cache = login_cache_new(1);
    now_ms = 1;
    log_in("web", HERE);
}

START_TEST(guesses_count_although_bcrypt_never_sees_them)
{
    begin();
    ck_assert_uint_eq(count_guesses("web", HERE), LOGIN_FAILURES_BURST);
    ck_assert_int_eq(ask("web", "correct", HERE), LOGIN_THROTTLED);
    now_ms += LOGIN_FAILURE_MS;
    ck_assert_int_eq(ask("web", "correct", HERE), LOGIN_CORRECT);
    log_in("web", HERE); /* a success forgives no other failure */
    ck_assert_uint_eq(count_guesses("web", HERE), 1);
    now_ms += 3600000;
    ck_assert_uint_eq(count_guesses("web", HERE), LOGIN_FAILURES_BURST);
}
END_TEST

START_TEST(guesses_lock_out_no_other_address_or_name)
{
    begin();
    log_in("job", THERE);
    (void)count_guesses("web", THERE);
    ck_assert_int_eq(ask("web", "correct", HERE), LOGIN_CORRECT);
    ck_assert_int_eq(ask("job", "correct", THERE), LOGIN_CORRECT);
}
END_TEST

START_TEST(guesses_from_many_addresses_each_need_bcrypt)
{
    begin();
    ck_assert_int_eq(ask("web", "correct", unique()), LOGIN_CORRECT);
    for (unsigned i = 0; i < LOGIN_FAILURES_BURST; i++) {
        const char *password_and_address = unique();

        ck_assert_int_eq(ask("web", password_and_address, password_and_address), LOGIN_UNVERIFIED);
    }
    ck_assert_int_eq(ask("web", "correct", THERE), LOGIN_UNVERIFIED);
}
END_TEST

START_TEST(an_outdated_password_counts_once)
{
    begin();
    for (unsigned i = 0; i < 1000; i++)
        ck_assert_int_eq(ask("web", "outdated", HERE), LOGIN_UNVERIFIED);
    ck_assert_uint_eq(count_guesses("web", HERE), LOGIN_FAILURES_BURST - 1);
}
END_TEST

START_TEST(correct_passwords_do_not_count)
{
    begin();
    for (unsigned i = 0; i < 5000; i++)
        log_in(unique(), HERE);
    ck_assert_uint_eq(count_guesses("web", HERE), LOGIN_FAILURES_BURST);
}
END_TEST

START_TEST(a_flood_of_names_erases_neither_failures_nor_passwords)
{
    begin();
    (void)count_guesses("web", THERE);
    for (unsigned i = 0; i < 4 * LOGIN_CACHE_ROWS * LOGIN_CACHE_WAYS; i++) {
        const char *name = unique();

        (void)ask(name, "guess", i % 2 == 0 ? THERE : name);
    }
    ck_assert_uint_eq(count_guesses("web", THERE), 0);
    ck_assert_int_eq(ask("web", "correct", HERE), LOGIN_CORRECT);
}
END_TEST

START_TEST(the_bucket_of_an_address_depends_on_the_seed)
{
    begin();
    const unsigned bucket = key_of("web", "", HERE).at_address.bucket;

    login_cache_free(cache);
    cache = login_cache_new(2);
    ck_assert_uint_ne(key_of("web", "", HERE).at_address.bucket, bucket);
}
END_TEST

TEST_MAIN("login cache", the_bucket_of_an_address_depends_on_the_seed, guesses_count_although_bcrypt_never_sees_them,
          guesses_lock_out_no_other_address_or_name, guesses_from_many_addresses_each_need_bcrypt,
          an_outdated_password_counts_once, correct_passwords_do_not_count,
          a_flood_of_names_erases_neither_failures_nor_passwords)
