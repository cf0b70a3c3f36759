#include "store/log/log_applied.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/codec.h"
#include "store/disk/file.h"

enum { AT_INDEX = 0, AT_TERM = 8, AT_PUBLISHED = 16, AT_CHECKSUM = 24 };

struct log_applied_bytes log_applied_encode(uint64_t salt, struct log_applied applied)
{
    struct log_applied_bytes encoded = {};

    codec_put_u64(encoded.bytes + AT_INDEX, applied.pos.index);
    codec_put_u64(encoded.bytes + AT_TERM, applied.pos.term);
    codec_put_u64(encoded.bytes + AT_PUBLISHED, applied.published);
    codec_put_u64(encoded.bytes + AT_CHECKSUM, checksum(encoded.bytes, AT_CHECKSUM, salt));
    return encoded;
}

void log_applied_save(const char *path, struct log_applied_bytes encoded)
{
    const int fd = open(path_add(path, LOG_APPLIED_SUFFIX).text, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (fd < 0)
        return;
    (void)file_write(fd, 0, encoded.bytes, sizeof encoded.bytes);
    close(fd);
}

static raft_index index_of(struct log_applied_bytes encoded, uint64_t salt, const struct log_state *log,
                           raft_index published)
{
    const struct raft_pos pos = {codec_get_u64(encoded.bytes + AT_INDEX), codec_get_u64(encoded.bytes + AT_TERM)};

    if (codec_get_u64(encoded.bytes + AT_CHECKSUM) != checksum(encoded.bytes, AT_CHECKSUM, salt))
        return 0;
    if (pos.index <= log->last)
        return log_holds(log, pos) ? pos.index : 0;
    /* The log ends before the position. If the store has changed too, an operator has restored or
     * recovered both on purpose. Otherwise the log has lost entries. */
    if (codec_get_u64(encoded.bytes + AT_PUBLISHED) != published)
        return 0;
    return pos.index;
}

raft_index log_applied_index(const char *path, uint64_t salt, struct log_applied_bytes journaled,
                             const struct log_state *log, raft_index published)
{
    struct log_applied_bytes saved = {};

    (void)file_load(path_add(path, LOG_APPLIED_SUFFIX).text, saved.bytes, sizeof saved.bytes);
    return MAX(index_of(saved, salt, log, published), index_of(journaled, salt, log, published));
}
