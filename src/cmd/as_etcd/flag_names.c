/* Finds the etcd flag, or else the RAFTD_* variable, that sets one of raftd's options. */
#include <stdcountof.h>
#include <string.h>

#include "cmd/as_etcd/flags.h"
#include "cmd/options/options.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz-"

/* The options that translate.c derives. A phrase precedes the option with which it begins. */
static const struct {
    const char *option, *flag;
} derived[] = {
    {"-bind", "another address in --listen-client-urls"},
    {"-cluster or -join", "--initial-cluster"},
    {"-cluster", "--initial-cluster"},
    {"-history-time", "--auto-compaction-retention"},
    {"-host, -port or -peer-port", "new URLs"},
    {"-host", "--initial-advertise-peer-urls"},
    {"-join or -cluster", "--initial-cluster-state=existing"},
    {"-join", "--initial-cluster-state=existing"},
    {"-max-db-size", "--quota-backend-bytes"},
    {"-max-value-size", "--max-request-bytes"},
    {"-peer-port", "--listen-peer-urls"},
    {"-port", "--listen-client-urls"},
};

size_t flags_rename_option(const char *text, struct bytes *out)
{
    const struct view name = view_of(text + 1, strspn(text + 1, NAME_CHARACTERS));

    for (size_t i = 0; i < countof(derived); i++) {
        const size_t length = strlen(derived[i].option);

        if (strncmp(text, derived[i].option, length) == 0 && strspn(text + length, NAME_CHARACTERS) == 0) {
            bytes_append_text(out, derived[i].flag);
            return length;
        }
    }
    for (const struct flag *flag = flags_table; flag->name != NULL; flag++) {
        if (flag->use == FLAG_OPTION && view_equal(name, view_of_text(flag->text))) {
            bytes_printf(out, "--%s", flag->name);
            return 1 + name.size;
        }
    }
    if (name.size <= 1) /* a single letter belongs to another program, as in "ulimit -v" */
        return 0;
    if (!options_append_variable(name, out))
        return 0;
    return 1 + name.size;
}
