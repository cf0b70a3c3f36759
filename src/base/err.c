#include "base/err.h"
#include "base/advice.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

static const struct {
    const char *text;
    int errnos[7]; /* that mean this error, then 0 */
} errors[ERR_INVALID - ERR_IO + 1] = {
    [0] = {"input/output error", {}}, /* ERR_IO, the first one */
    [ERR_NO_SPACE - ERR_IO] = {"no space left", {ENOSPC, EDQUOT, EFBIG}},
    [ERR_CORRUPT - ERR_IO] = {"stored data is corrupt", {}},
    [ERR_MALFORMED - ERR_IO] = {"malformed data", {}},
    [ERR_TOO_LONG - ERR_IO] = {"too long", {ENAMETOOLONG}},
    [ERR_NOT_FOUND - ERR_IO] = {"not found", {ENOENT}},
    [ERR_EXISTS - ERR_IO] = {"already exists", {EEXIST}},
    [ERR_LOCKED - ERR_IO] = {"locked by another process", {EBUSY}},
    [ERR_PERMISSION - ERR_IO] = {"permission denied", {EACCES, EPERM, EROFS}},
    [ERR_FORMAT - ERR_IO] = {"unknown format", {}},
    [ERR_TIMEOUT - ERR_IO] = {"timed out", {ETIMEDOUT}},
    [ERR_CLOSED - ERR_IO] = {"connection closed", {ECONNRESET, ECONNABORTED, ENOTCONN, ESHUTDOWN, EPIPE}},
    [ERR_IN_TRANSIT - ERR_IO] = {"connection fault: data was altered in transit", {}},
    [ERR_UNREACHABLE - ERR_IO] = {"unreachable",
                                  {ECONNREFUSED, EHOSTUNREACH, EHOSTDOWN, ENETUNREACH, ENETDOWN, EADDRNOTAVAIL}},
    [ERR_RESOLVE - ERR_IO] = {"host name not found, or DNS is slow", {}},
    [ERR_IN_USE - ERR_IO] = {"address in use", {EADDRINUSE}},
    /* EAGAIN has another meaning for locks and sockets; their callers check errno. */
    [ERR_NO_RESOURCES - ERR_IO] = {"out of system resources", {EAGAIN, EMFILE, ENFILE, ENOMEM, ENOBUFS}},
    [ERR_REFUSED - ERR_IO] = {"refused", {}},
    [ERR_STOPPED - ERR_IO] = {"stopping", {}},
    [ERR_AGAIN - ERR_IO] = {"retry required", {}},
    [ERR_INTERNAL - ERR_IO] = {"internal error", {}},
    [ERR_INVALID - ERR_IO] = {"invalid argument", {}},
};

const char *err_text(enum err err)
{
    if (err == 0)
        return "ok";
    return err >= ERR_IO && err <= ERR_INVALID ? errors[err - ERR_IO].text : "unknown error";
}

enum err err_from_errno(int error)
{
    for (enum err err = ERR_IO; err <= ERR_INVALID; err++)
        for (const int *known = errors[err - ERR_IO].errnos; *known != 0; known++)
            if (*known == error)
                return err;
    return error == 0 ? 0 : ERR_IO;
}

[[gnu::format(printf, 2, 0)]]
static void fill(struct why *why, const char *format, va_list args)
{
    if (why != NULL)
        vsnprintf(why->text, sizeof why->text, advice(format), args);
}

void why_printf(struct why *why, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    fill(why, format, args);
    va_end(args);
}

enum err why_set(struct why *why, enum err err, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    fill(why, format, args);
    va_end(args);
    return err;
}

bool err_lacks_resources(int error)
{
    return error != EAGAIN && err_from_errno(error) == ERR_NO_RESOURCES;
}
