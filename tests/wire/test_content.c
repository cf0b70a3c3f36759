/* If OpenSSL cannot allocate, the process exits as it does for any other lack of memory. */
#include <openssl/crypto.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../suite.h"
#include "wire/content.h"

static bool has_memory = true;

static void *allocate(size_t size, const char *, int)
{
    return has_memory ? malloc(size) : NULL;
}

[[noreturn]]
static void sign_without_memory(void)
{
    uint8_t key[CONTENT_LOGIN_KEY_SIZE];

    CRYPTO_set_mem_functions(allocate, NULL, NULL);
    content_login_key((struct hash_key){1, 2}, key);
    has_memory = false;
    content_login_key((struct hash_key){1, 2}, key);
    _exit(0);
}

START_TEST(a_failed_allocation_is_no_assertion)
{
    char text[512] = "";
    int ends[2], status = 0;

    ck_assert_int_eq(pipe(ends), 0);
    if (fork() == 0) {
        dup2(ends[1], STDERR_FILENO);
        sign_without_memory();
    }
    close(ends[1]);
    ck_assert_int_gt(wait(&status), 0);
    ck_assert_int_gt(read(ends[0], text, sizeof text - 1), 0);
    close(ends[0]);
    ck_assert_msg(strstr(text, "out of memory") != NULL, "%s", text);
    ck_assert(WIFEXITED(status));
    ck_assert_int_eq(WEXITSTATUS(status), 1);
}
END_TEST

TEST_MAIN("content", a_failed_allocation_is_no_assertion)
