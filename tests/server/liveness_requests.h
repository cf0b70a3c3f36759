/* liveness_requests.h -- random requests of every kind, for test_liveness.c.
 *
 * Each kind is chosen in a switch without a default, so a new command or transaction step does not
 * compile until it has a request here. */
#ifndef LIVENESS_REQUESTS_H
#define LIVENESS_REQUESTS_H

#include "node_test.h"

/* The keys of a round, which sort after "data". */
struct shape {
    unsigned count, key_size, value_size;
    unsigned stride; /* a request on existing keys takes every n-th */
    bool is_shuffled;
};

struct request_kind {
    const char *name;
    /* Writes what the request needs, while there is space; NULL: nothing. */
    void (*prepare)(void);
    /* Sends it to the leader. It is sent again after SERVICE_NO_SPACE. */
    enum service_code (*send)(void);
};

/* Draws keys that take about so many bytes of pages, for the requests that follow. */
struct shape draw_shape(uint64_t bytes);
void use_shape(struct shape chosen);
/* The n-th kind of request that logs this command; without a name if there are fewer. */
struct request_kind request_kind_of(enum command_op op, unsigned n);
/* Whether any store has applied such a command since reset_applied(). */
bool has_applied(enum command_op op);
void reset_applied(void);

#endif
