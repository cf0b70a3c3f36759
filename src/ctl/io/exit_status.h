/* exit_status.h -- the exit statuses of raftctl. Scripts rely on them; raftctl(1) lists them. */
#ifndef CTL_IO_EXIT_STATUS_H
#define CTL_IO_EXIT_STATUS_H

enum exit_status {
    EXIT_DONE = 0,
    EXIT_UNMET = 1, /* there is no such key, or a condition did not hold */
    /* The server rejected the request, or raftctl rejected a server or a file. */
    EXIT_REFUSED = 2,
    EXIT_NOT_APPLIED = 3,  /* nothing was written, and a retry may succeed */
    EXIT_UNKNOWN = 4,      /* the write may have been applied, or may be applied later */
    EXIT_USAGE = 64,       /* EX_USAGE of sysexits.h */
    EXIT_LOCAL_ERROR = 74, /* EX_IOERR: a local file, standard input or standard output failed */
    EXIT_LOCK_LOST = 75,   /* EX_TEMPFAIL: the lock did not last as long as the user's command */
    EXIT_NO_COMMAND = 127, /* as in a shell: the user's command could not be started */
    /* As in a shell: the status is 128 plus the number of the signal that ended the user's
     * command. */
    EXIT_SIGNAL_BASE = 128
};

#endif
