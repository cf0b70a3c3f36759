/* err.h -- the codes for errors that can occur at run time, as one enum of negative numbers, and a
 * message for each code.
 *
 * A function that can fail returns 0 or one of these; it does not change its outputs on failure.
 * The function that handles an error logs it; functions that return it to their caller do not. */
#ifndef BASE_ERR_H
#define BASE_ERR_H

/* The compiler warns if a caller ignores a result of this type. The enum has no fixed underlying
 * type, so it converts to and from int, which a function returns if its result is either a count or
 * an error. 0 has no name, so cast the value to int to switch on it. */
enum [[nodiscard]] err {
    ERR_IO = -100, /* a read, write or sync failed; the state of the file is unknown */
    /* The disk is full, or a quota or the store's size limit has been reached. Nothing was written,
     * and the error may be temporary. */
    ERR_NO_SPACE,
    /* One of raftd's files is corrupt: for example, a checksum is wrong, or records are out of
     * order. */
    ERR_CORRUPT,
    ERR_MALFORMED,    /* input that does not decode */
    ERR_TOO_LONG,     /* a name, path, key or value over its limit */
    ERR_NOT_FOUND,    /* no such key, file, entry or member */
    ERR_EXISTS,       /* the object already exists */
    ERR_LOCKED,       /* another process holds the lock */
    ERR_PERMISSION,   /* EACCES, EPERM, read-only file system */
    ERR_FORMAT,       /* written by a newer version, or not a file of raftd */
    ERR_TIMEOUT,      /* the deadline passed */
    ERR_CLOSED,       /* the other side closed or reset the connection */
    ERR_IN_TRANSIT,   /* a connection delivered an invalid frame or TLS record, or a TLS alert */
    ERR_UNREACHABLE,  /* refused, no route, no such network */
    ERR_RESOLVE,      /* the host name cannot be resolved */
    ERR_IN_USE,       /* the address to listen on is in use */
    ERR_NO_RESOURCES, /* out of descriptors, threads, reader slots, address space */
    ERR_REFUSED,      /* the other side refused the request */
    ERR_STOPPED,      /* this process is stopping */
    ERR_AGAIN,        /* a transaction was aborted, and will succeed if it is repeated */
    ERR_INTERNAL,     /* a library has failed in a way that raftd did not foresee */
    ERR_INVALID       /* the user has given an invalid argument */
};

/* Returns a static description without a full stop, or "ok" for 0. */
const char *err_text(enum err err);
/* Converts an errno value. Returns ERR_IO if no other error matches. */
enum err err_from_errno(int error);
/* Returns whether an errno value means that no file descriptor or no memory is left. */
bool err_lacks_resources(int error);

/* A message for the operator, which states an error and its remedy in one sentence. The code that
 * knows the cause fills it in, and the code that handles the error prints it. */
struct why {
    char text[400];
};
/* Fills *why, which may be NULL, and truncates a long message. */
[[gnu::format(printf, 2, 3)]]
void why_printf(struct why *why, const char *format, ...);
/* Does the same and returns `err`, so that the caller can write `return why_set(...)`. */
[[gnu::format(printf, 3, 4)]]
enum err why_set(struct why *why, enum err err, const char *format, ...);

#endif
