#include "base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/text.h"

static void wipe(struct bytes *b)
{
    if (b->data != NULL)
        explicit_bzero(b->data, b->size);
    bytes_clear(b);
}

void text_file_clear(struct text_file *f)
{
    wipe(&f->buffer);
    *f = (struct text_file){};
}

static bool is_text(struct view text)
{
    return text.size == 0 || (memchr(text.data, '\0', text.size) == NULL && text_is_utf8(text));
}

/* Returns the first line that is not text, or else the last line. */
static size_t find_invalid_line(struct view text)
{
    for (size_t line = 1;; line++) {
        const size_t size = text.size;
        const struct view first = text_cut(&text, '\n');

        if (first.size == size || !is_text(first))
            return line;
    }
}

enum err text_file_decode(struct text_file *f, struct view bytes, enum text_file_rule rule, struct why *why)
{
    *f = (struct text_file){.mark = unicode_take_mark(&bytes), .buffer.limit = BYTES_NO_LIMIT};
    (void)bytes_reserve(&f->buffer, bytes.size + 1); /* so that realloc leaves no copy behind */
    const enum err err = unicode_convert(f->mark, &bytes, &f->buffer, why);

    if (err == ERR_NOT_FOUND)
        return err;
    if (bytes.size > 0 || (rule == TEXT_FILE_STRICT && !is_text(bytes_view(&f->buffer)))) {
        f->invalid_line = find_invalid_line(bytes_view(&f->buffer));
        return why_set(why, ERR_MALFORMED, "line %zu: " UNICODE_NOT_TEXT, f->invalid_line);
    }
    *bytes_reserve(&f->buffer, 1) = '\0';
    f->text = bytes_view(&f->buffer);
    return 0;
}

static enum err fail_with_errno(struct why *why)
{
    const int error = errno;

    return why_set(why, err_from_errno(error), "%s", strerror(error));
}

static enum err read_all(int fd, size_t max, struct bytes *out, struct why *why)
{
    while (out->size <= max) {
        const size_t space = TEXT_FILE_PIECE_BYTES - out->size % TEXT_FILE_PIECE_BYTES;
        const ssize_t size = TEMP_FAILURE_RETRY(read(fd, bytes_reserve(out, space), space));

        if (size < 0)
            return fail_with_errno(why);
        if (size == 0)
            return 0;
        out->size += (size_t)size;
    }
    return why_set(why, ERR_TOO_LONG, "it is larger than %zu bytes", max);
}

enum err text_file_read(struct text_file *f, int fd, size_t max, enum text_file_rule rule, struct why *why)
{
    struct bytes bytes = {.limit = max + TEXT_FILE_PIECE_BYTES};
    enum err err = read_all(fd, max, &bytes, why);

    if (err == 0)
        err = text_file_decode(f, bytes_view(&bytes), rule, why);
    wipe(&bytes);
    return err;
}

enum err text_file_load(struct text_file *f, const char *path, size_t max, enum text_file_rule rule, struct why *why)
{
    const int fd = open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC);

    if (fd < 0)
        return fail_with_errno(why);
    const enum err err = text_file_read(f, fd, max, rule, why);
    close(fd);
    return err;
}
