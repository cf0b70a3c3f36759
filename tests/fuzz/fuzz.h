/* fuzz.h -- the entry point of a fuzz target: arbitrary bytes as input, and CHECKs of what must
 * hold for all of them.
 *
 * scripts/soak/fuzz.sh builds the targets with clang's libFuzzer and runs them. In all other builds
 * run_corpus.c has their main, which runs each input of tests/fuzz/corpus/NAME and small variations
 * of it. That file has an input in each line, in hexadecimal, and comments after a #. An input that
 * found a fault is added to it together with the fix. */
#ifndef TESTS_FUZZ_FUZZ_H
#define TESTS_FUZZ_FUZZ_H

#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#endif
