/* The audit log records each change once, although a rollback makes the store repeat changes. The
 * test plays the store. tests/e2e/etcd/api/audit.sh tests the lines of real members. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../suite.h"
#include "base/audit_log.h"
#include "server/audit_changes.h"
#include "store/kv/kv_observer.h"

#define LINE(event, revision, rest)                                                                                    \
    "{\"time\":\"1970-01-01T00:00:01.000Z\",\"event\":\"" event "\",\"user\":\"web\",\"revision\":" #revision rest "}" \
    "\n"

static const struct kv_observer *observer;
static const struct origin origin = {.time_ms = 1000, .user = {(const uint8_t *)"web", 3}};

void kv_store_observe(struct kv_store *, const struct kv_observer *o)
{
    observer = o;
}

static void put(struct history_position at, const char *key)
{
    const struct record old = {}, next = {.key = view_of_text(key), .revision = at.revision};

    observer->changed(
        observer->context,
        &(struct observed_change){.number = at.number, .origin = &origin, .kind = KEY_SET, .old = &old, .next = &next});
}

static void compact(raft_index index)
{
    struct entry *e = command_entry(&(struct command){
        .op = COMMAND_COMPACT, .compact_revision = 5, .has_envelope = true, .envelope.origin = origin});

    entry_stamp(e, (struct raft_pos){.index = index, .term = 1});
    observer->applied(observer->context, e, &(struct command_result){.outcome = COMMAND_DONE});
    entry_unref(e);
}

START_TEST(a_rollback_within_an_entry_neither_repeats_nor_omits_a_change)
{
    static const char expected[] = LINE("compact", 10, ",\"to\":5") LINE("put", 11, ",\"key\":\"a\"")
        LINE("put", 11, ",\"key\":\"b\"") LINE("put", 12, ",\"key_base64\":\"/w==\"");
    const int fd = memfd_create("audit", 0);
    char path[40], text[2000] = "";

    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    ck_assert_int_eq(audit_log_start(path), 0);
    struct audit_changes *a = audit_changes_open(NULL, "alpha", 9);
    compact(10);
    put((struct history_position){11, 0}, "a");

    compact(10);
    put((struct history_position){11, 0}, "a");
    put((struct history_position){11, 1}, "b");
    put((struct history_position){12, 0}, "\xff");
    observer->loaded(observer->context, 11); /* a snapshot that repairs the store leaves no gap */
    audit_log_stop();
    ck_assert_int_gt(pread(fd, text, sizeof text - 1, 0), 0);
    ck_assert_str_eq(strchr(text, '\n') + 1, expected);
    audit_changes_close(a);
    close(fd);
}
END_TEST

TEST_MAIN("audit_changes", a_rollback_within_an_entry_neither_repeats_nor_omits_a_change)
