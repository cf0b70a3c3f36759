#include "cmd/options/options_guess.h"

#include <stdcountof.h>
#include <string.h>

#include "base/text.h"

/* Shorter names, such as -v, resemble too many others. */
static bool is_distinctive(const struct option *o)
{
    return strlen(o->name) > 2;
}

const struct option *option_almost_spelt(enum profile p, struct view name)
{
    for (const struct option *o = option_first(p); o != NULL; o = option_next(p, o))
        if (is_distinctive(o) && text_is_almost(name, view_of_text(o->name)))
            return o;
    return NULL;
}

static bool begins_with_letters_of(struct view name, const char *option)
{
    for (struct view rest = view_of_text(option); rest.size > 0;) {
        const struct view word = text_cut(&rest, '-');

        name = text_trim(name, "-");
        if (!view_starts_with(name, word))
            return false;
        name = view_of(name.data + word.size, name.size - word.size);
    }
    return true;
}

const struct option *option_extended_by(enum profile p, struct view name)
{
    const struct option *longest = NULL;

    for (const struct option *o = option_first(p); o != NULL; o = option_next(p, o)) {
        if (!is_distinctive(o) || !begins_with_letters_of(name, o->name))
            continue;
        if (longest == NULL || strlen(o->name) > strlen(longest->name))
            longest = o;
    }
    return longest;
}

const char *option_advice_for_foreign(struct view name)
{
    static const char clients[] =
        "use -tls-client-ca FILE, which lists the trusted CAs and requires client certificates";
    static const char members[] = "members authenticate with -peer-cert, -peer-key and -peer-ca, or with -secret FILE";
    static const char listening[] = "raftd listens at -port and -peer-port, on the address of -bind";
    static const char advertising[] = "raftd advertises its -host, with -port and -peer-port";
    static const char compaction[] = "history retention is set by -history-time and -history-size";
    static const struct {
        const char *name, *advice;
    } foreign[] = {
        {"data-dir", "the data directory is the last argument, as in raftd -port 4001 /var/lib/raftd"},
        {"listen-client-urls", listening},
        {"listen-peer-urls", listening},
        {"listen-metrics-urls", "raftd calls it -metrics ADDR:PORT"},
        {"advertise-client-urls", advertising},
        {"initial-advertise-peer-urls", advertising},
        {"initial-cluster", "raftd's -cluster HOST:PORT,... lists the members, by their client ports"},
        {"initial-cluster-state", "-cluster forms a new cluster or joins the one that exists"},
        {"quota-backend-bytes", "raftd calls it -max-db-size"},
        {"auto-compaction-retention", compaction},
        {"auto-compaction-mode", compaction},
        {"client-cert-auth", clients},
        {"trusted-ca-file", clients},
        {"client-ca-file", clients},
        {"client-ca", clients},
        {"cert-file", "raftd calls it -tls-cert"},
        {"key-file", "raftd calls it -tls-key"},
        {"client-crl-file", "raftd does not support revocation lists: use -users, and omit the revoked names"},
        {"client-cert-allowed-hostname", "-users FILE lists the common names that -tls-client-ca admits"},
        {"peer-client-cert-auth", members},
        {"peer-trusted-ca-file", members},
        {"peer-cert-file", members},
        {"peer-key-file", members},
        {"peer-cert-allowed-cn", members},
        {"peer-auto-tls", members},
    };

    for (size_t i = 0; i < countof(foreign); i++)
        if (text_is_almost(name, view_of_text(foreign[i].name)))
            return foreign[i].advice;
    return NULL;
}
