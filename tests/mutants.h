/* mutants.h -- chooses the mutant of a test program by its name (raft_mutants.h, server_mutants.h).
 *
 * Include it only in the file with main: it defines the variables that the rules read. */
#ifndef TESTS_MUTANTS_H
#define TESTS_MUTANTS_H

#include <string.h>

#include "raft_mutants.h"
#include "server_mutants.h"

#ifdef RAFT_MUTANT
int raft_mutant;
#endif
#ifdef SERVER_MUTANT
int server_mutant;
#endif

/* False: this program does not have that mutant. */
static inline bool mutant_choose(const char *name)
{
    bool found = false;

#define MUTANT_CHOICE(variable, id, number)                                                                            \
    if (strcmp(name, #id) == 0) {                                                                                      \
        (variable) = (number);                                                                                         \
        found = true;                                                                                                  \
    }
#ifdef RAFT_MUTANT
#define MUTANT_OF_CORE(id, text) MUTANT_CHOICE(raft_mutant, id, RAFT_MUTANT_##id)
    RAFT_MUTANTS(MUTANT_OF_CORE)
#endif
#ifdef SERVER_MUTANT
#define MUTANT_OF_ROLES(id, text) MUTANT_CHOICE(server_mutant, id, SERVER_MUTANT_##id)
    SERVER_MUTANTS(MUTANT_OF_ROLES)
#endif
    (void)name;
    return found;
}

#endif
