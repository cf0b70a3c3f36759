#include "wire/metadata.h"

#include <sys/param.h>

#include "base/check.h"
#include "wire/limits.h"
#include "wire/old/old_fields.h"

#define DISORDER_OF_FORMAT_5_MS 60000u /* in the place of METADATA_DISORDER_MS */

#define INDEX_BUMP UINT64_C(1000000000000)

/* The same data may have made a cluster before, of which they have no trace. The clock puts this
 * cluster above that one, unless that has written more than one entry a millisecond since. */
raft_index metadata_index_above(raft_index last, uint64_t wall_ms)
{
    return last + INDEX_BUMP + wall_ms;
}

bool hash_key_is_set(struct hash_key key)
{
    return key.low != 0 || key.high != 0;
}

void auth_metadata_walk(struct codec *c, unsigned format, struct auth_metadata *auth)
{
    codec_bool(c, &auth->is_on);
    codec_u64(c, &auth->revision);
    codec_u64(c, &auth->disabled_revision);
    codec_u64(c, &auth->totals.bytes);
    codec_u64(c, &auth->totals.sum);
    if (format >= FORMAT_PACKED)
        codec_u64(c, &auth->inactive_revision);
    else
        old_auth_metadata_unpack(auth);

    codec_require(c, auth->inactive_revision <= auth->revision);
    codec_require(c, auth->disabled_revision <= auth->revision && auth->revision < ENTRY_POSITION_LIMIT);
    codec_require(c, auth->totals.bytes <= AUTH_STATE_BOUND_BYTES);
    codec_require(c, auth->totals.bytes != 0 || auth->totals.sum == 0);
}

void auth_metadata_enable(struct auth_metadata *auth)
{
    auth->is_on = true;
    auth->inactive_revision = 0;
}

bool auth_metadata_is_used(const struct auth_metadata *auth)
{
    return auth->is_on || auth->totals.bytes > 0;
}

void metadata_set_auth_of_backup(struct metadata *m, struct auth_metadata auth)
{
    const bool has_users = auth_metadata_is_used(&auth);

    m->auth = has_users ? auth : (struct auth_metadata){};
    m->format = has_users ? FORMAT_USERS : MIN(m->format, FORMAT_HISTORY);
}

bool metadata_has_history(const struct metadata *m)
{
    return m->format >= FORMAT_HISTORY;
}

bool metadata_can_read(const struct metadata *m, raft_index revision)
{
    return revision >= m->compact_revision;
}

bool metadata_can_show(const struct metadata *m, raft_index revision)
{
    return revision != 0 && revision <= m->store_revision && metadata_can_read(m, revision);
}

bool metadata_can_follow(const struct metadata *m, raft_index index)
{
    return index + 1 >= m->first;
}

void metadata_restart(struct metadata *m, raft_index revision, uint64_t time_ms)
{
    CHECK(metadata_has_history(m));
    m->store_revision = revision;
    m->compact_revision = revision;
    m->first = revision + 1;
    m->compact_time_ms = time_ms;
    m->latest_ms = time_ms;
    m->changed_ms = time_ms;
    m->dropped.bytes += m->kept.bytes;
    m->dropped.sum += m->kept.sum;
    m->kept = (struct history_totals){0, 0};
}

void metadata_continue_history(struct metadata *m, const struct metadata *earlier)
{
    CHECK(m->kept.bytes == 0);
    CHECK(m->store_revision > earlier->store_revision);
    m->compact_revision = earlier->compact_revision;
    m->first = earlier->first;
    m->compacted = earlier->compacted;
    m->compact_time_ms = earlier->compact_time_ms;
    m->kept = earlier->kept;
}

void metadata_record_restore(struct metadata *m, raft_index index)
{
    m->times_from_ms = m->elapsed_ms;
    if (metadata_has_history(m))
        metadata_restart(m, index, m->latest_ms);
    else if (m->format == FORMAT_ATTRIBUTES)
        m->store_revision = index;
}

void metadata_upgrade_format(struct metadata *m, unsigned format, raft_index index, uint64_t time_ms,
                             struct hash_key key)
{
    /* Format 3 does not know when a key was last changed, so that may be the entry before. */
    const raft_index last_change = m->format >= FORMAT_ATTRIBUTES ? m->store_revision : MAX(index, 2) - 1;
    const bool begins_history = format >= FORMAT_HISTORY && m->format < FORMAT_HISTORY;
    const bool begins_users = format >= FORMAT_USERS && m->format < FORMAT_USERS;

    CHECK(format > m->format);
    CHECK(hash_key_is_set(key) == (format >= FORMAT_USERS));
    m->format = format;
    if (begins_history) {
        metadata_restart(m, last_change, time_ms);
        if (last_change == 1) /* a new cluster, whose first entry changes no key */
            m->first = 1;
    }
    m->store_revision = index;
    if (begins_users) { /* a later upgrade must keep both, because login tokens depend on them */
        m->hash_key = key;
        m->auth.revision = AUTH_FIRST_REVISION;
    }
    if (format == FORMAT_USERS) /* as on a member that has restarted, and decoded the metadata */
        old_auth_metadata_unpack(&m->auth);
}

void metadata_record_time(struct metadata *m, uint64_t time_ms, uint64_t elapsed_ms)
{
    const uint64_t disorder_ms = m->format >= FORMAT_USERS ? METADATA_DISORDER_MS : DISORDER_OF_FORMAT_5_MS;
    const bool is_out_of_order = time_ms < m->latest_ms && m->latest_ms - time_ms <= disorder_ms;

    if (time_ms != 0 && !is_out_of_order)
        m->latest_ms = time_ms;
    m->elapsed_ms = MAX(m->elapsed_ms, elapsed_ms);
}

void metadata_walk_history(struct codec *c, struct metadata *m)
{
    codec_u64(c, &m->elapsed_ms);
    codec_u64(c, &m->times_from_ms);
    codec_u64(c, &m->compact_revision);
    codec_u64(c, &m->first);
    codec_u64(c, &m->compacted);
    codec_u64(c, &m->compact_time_ms);
    codec_u64(c, &m->latest_ms);
    codec_u64(c, &m->changed_ms);
    codec_u64(c, &m->kept.bytes);
    codec_u64(c, &m->kept.sum);
    if (m->format >= FORMAT_COMPRESSED)
        codec_u64(c, &m->erased);

    codec_require(c, m->times_from_ms <= m->elapsed_ms);
    codec_require(c, m->compact_revision > 0 && m->compact_revision <= m->store_revision);
    codec_require(c, m->first == m->compact_revision || m->first == m->compact_revision + 1);
    codec_require(c, m->compacted <= m->compact_revision);
    codec_require(c, m->erased < m->first);
}
