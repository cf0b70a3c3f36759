/* choice.h -- the parameters by which a search and an undo choose rows of the history.
 *
 * A function that returns false has answered with an error. */
#ifndef API_CHOICE_H
#define API_CHOICE_H

#include <stdbool.h>

#include "api/exchange.h"
#include "wire/history_filter.h"

/* All zero at first. It must stay at its address. */
struct choice {
    struct history_choice rows;
    bool has_all_keys; /* a prefix is empty, or there is none */

    struct bytes more_prefixes;
    uint8_t user[ORIGIN_TEXT_MAX];
};

/* Each prefix=. The first is x->key, too. */
bool choice_take_prefixes(struct exchange *x, struct choice *c);
bool choice_take_user(struct exchange *x, const char *name, struct choice *c);
bool choice_take_kinds(struct exchange *x, struct choice *c);
/* As access_may, for each prefix. */
bool choice_is_allowed(struct exchange *x, enum right right, const struct choice *c);
void choice_clear(struct choice *c);

#endif
