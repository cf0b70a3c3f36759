/* fake_service.h -- service.h in memory, for tests of HTTP alone: a sorted array as the store, and
 * settings for failures. Linked instead of src/server. */
#ifndef TESTS_API_FAKE_SERVICE_H
#define TESTS_API_FAKE_SERVICE_H

#include "server/service/service.h"

struct fake_call {
    unsigned count;
    struct service_reconfig change;
    char name[MEMBER_NAME_MAX];
};

struct fake {
    enum service_code response; /* of all blocking calls; SERVICE_OK: as the operation ends */
    char text[240];             /* returned with `response` */
    _Atomic unsigned delay_ms;  /* before a call ends */
    unsigned scan_breaks;       /* a scan or backup is interrupted after so many items; 0: never */
    bool not_ready, leader_tls;
    /* The tick of the event loop reads it, too. */
    _Atomic bool no_leader;
    bool known_member;                                              /* an added member existed */
    enum service_consistency consistency;                           /* of the last read */
    struct fake_call added, updated, removed, transferred, invited; /* the last call of each */
    struct service_invitation invitation;                           /* the last one */
    struct fake_call expected;                                      /* sets only change.peer */
    enum profile leader_profile;
    _Atomic bool may_lag, knows_no_users; /* for service_auth.h */
    _Atomic bool has_had_users;           /* likewise */
    void (*_Atomic during_call)(void);    /* NULL: nothing happens then */
    bool txn_fails;                       /* the first comparison of a transaction does not hold */
    unsigned writes;
    _Atomic unsigned calls; /* service_calls, which do not block */
    unsigned backups_open, uploads_open;
    _Atomic unsigned bulks_open;
    unsigned bulk_breaks; /* a bulk write fails with `bulk_code` after so many pairs; 0: never */
    enum service_code bulk_code;
    uint64_t uploaded; /* bytes of the last dump */
};

#define FAKE_UPLOAD_LIMIT 1000000u
#define FAKE_DUMP_LINE    100 /* bytes of a dump for each pair */

struct node *fake_new(void); /* an empty store; to be freed with fake_free */
void fake_free(struct node *n);
struct fake *fake_of(struct node *n);
/* Writes a pair directly. */
void fake_set(struct node *n, struct view key, struct view value);

#endif
