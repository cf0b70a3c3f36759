/* expansion.h -- what must hold for each value that a decoder has accepted. */
#ifndef TESTS_FUZZ_EXPANSION_H
#define TESTS_FUZZ_EXPANSION_H

#include "base/check.h"
#include "wire/compression.h"
#include "wire/txn_output.h"

/* Each way to expand or compare the value must give the same bytes. */
static inline void check_expansion(const struct record *r)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t output = {.limit = BYTES_NO_LIMIT};
    struct record plain = *r;
    struct txn_item item;

    if (!record_is_compressed(r))
        return;
    CHECK(!r->is_lease);
    compression_expand(&plain, &value);
    CHECK(!record_is_compressed(&plain));
    CHECK(plain.value.size == r->plain_size);
    CHECK(compression_values_equal(r, &plain));
    CHECK(compression_values_equal(&plain, r));
    CHECK(compression_compare(r, view_of(plain.value.data, plain.value.size / 2)) > 0);

    txn_output_add_record(&output, r);
    struct view rest = bytes_view(&output);

    CHECK(txn_output_take(&rest, &item));
    CHECK(view_equal(item.record.value, plain.value));
}

#endif
