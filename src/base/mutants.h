/* mutants.h -- BROKEN(x) marks a rule of the server that a test build can break
 * (tests/server_mutants.h). In every other build it is false, and the compiler drops it. */
#ifndef SERVER_MUTANT
#define BROKEN(name) false
#endif
