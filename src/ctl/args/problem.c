/* The names of the problems. raftctl(1) lists them under "Consent". */
#include "ctl/args/problem.h"

#include <err.h>

#include "base/text.h"
#include "ctl/io/exit_status.h"

static const char *const problem_names[PROBLEM_COUNT] = {
    [PROBLEM_PREFIX] = "prefix",         [PROBLEM_SYNTAX] = "syntax",         [PROBLEM_EMPTY] = "empty",
    [PROBLEM_LOCAL] = "local",           [PROBLEM_PRUNE] = "prune",           [PROBLEM_UNUSABLE] = "unusable",
    [PROBLEM_INCOMPLETE] = "incomplete", [PROBLEM_UNVERIFIED] = "unverified", [PROBLEM_CHANGED] = "changed",
    [PROBLEM_IN_USE] = "in-use",         [PROBLEM_EXPIRED] = "expired",       [PROBLEM_LOCKOUT] = "lockout",
    [PROBLEM_QUORUM] = "quorum",         [PROBLEM_OWNER] = "owner",
};

const char *problem_name(enum problem problem)
{
    return problem_names[problem];
}

static enum problem problem_of_name(struct view name)
{
    struct bytes known = {.limit = BYTES_NO_LIMIT};

    for (enum problem problem = 0; problem < PROBLEM_COUNT; problem++)
        if (view_equal(name, view_of_text(problem_names[problem])))
            return problem;
    for (enum problem problem = 0; problem < PROBLEM_COUNT; problem++)
        bytes_printf(&known, "%s%s", problem == 0 ? "" : ", ", problem_names[problem]);
    errx(EXIT_USAGE, "-force= takes one or more of %.*s; not \"%.*s\"", (int)known.size, known.data, (int)name.size,
         name.data);
}

void problem_add_forced(struct forced *forced, const char *names)
{
    if (names == NULL) {
        forced->is_bare = true;
        return;
    }
    /* An empty list may be a variable that was not set, and is refused as an unknown name. */
    struct view rest = view_of_text(names);
    do
        forced->is_named[problem_of_name(text_cut(&rest, ','))] = true;
    while (rest.size > 0);
}
