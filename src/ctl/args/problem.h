/* problem.h -- the problems that -force accepts, and their names on the command line. */
#ifndef CTL_ARGS_PROBLEM_H
#define CTL_ARGS_PROBLEM_H

enum problem {
    PROBLEM_PREFIX,     /* a prefix or key is probably not the one that is meant */
    PROBLEM_SYNTAX,     /* a value does not have the format that its key announces */
    PROBLEM_EMPTY,      /* the source is empty */
    PROBLEM_LOCAL,      /* a file such as .env is probably meant for this machine alone */
    PROBLEM_PRUNE,      /* -prune would delete keys that the source probably ought to have */
    PROBLEM_UNUSABLE,   /* a key cannot be a file or a variable, and is left out */
    PROBLEM_INCOMPLETE, /* the result lacks part of the source */
    PROBLEM_UNVERIFIED, /* a backup has no checksum, or has failed a proof */
    PROBLEM_OWNER,      /* a file that is replaced cannot keep its owner, ACL or mode */
    PROBLEM_CHANGED,    /* a key has changed since the preview */
    PROBLEM_IN_USE,     /* clients or members still use the old credentials */
    PROBLEM_EXPIRED,    /* an expired temporary certificate would get a successor */
    PROBLEM_LOCKOUT,    /* the change locks the caller out */
    PROBLEM_QUORUM,     /* the responding voters would not form a majority */
    PROBLEM_COUNT
};

/* The value of -force. */
struct forced {
    bool is_named[PROBLEM_COUNT];
    bool is_bare; /* it is given without a name */
};

/* Adds one occurrence of -force. `names` is a list with commas, or NULL if the option is bare. An
 * unknown name exits with EXIT_USAGE. */
void problem_add_forced(struct forced *forced, const char *names);
const char *problem_name(enum problem problem);

#endif
