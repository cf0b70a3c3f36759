/* mutants.h -- BROKEN(x) lets a test build disable one rule of the server, to prove that the tests
 * notice (tests/server_mutants.h). In every other build it is false, and the compiler drops it. */
#ifndef SERVER_MUTANT
#define BROKEN(name) false
#endif
