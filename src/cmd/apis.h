/* apis.h -- puts the HTTP API and etcd's API on the ports of one HTTP server. The three do not
 * know each other's insides, so this is the one place that names them all. */
#ifndef CMD_APIS_H
#define CMD_APIS_H

#include <stdint.h>

#include "api/api.h"
#include "api_common/context.h"
#include "base/address.h"
#include "base/err.h"
#include "base/options.h"
#include "base/profile.h"
#include "front/http.h"
#include "net/tls.h"
#include "server/service/service.h"

struct apis_options {
    const char *bind; /* "": every address */
    uint16_t port;
    const struct endpoint *endpoints; /* if there are any, they replace `bind` and `port` */
    unsigned endpoint_count;
    enum profile profile; /* of that port; only raftd's own has etcd's API */
    const char *admin_bind;
    uint16_t admin_port;    /* with the administrative routes alone; 0: none */
    struct address metrics; /* of -metrics. Host "": every address; port 0: none */
    unsigned workers;
    struct http_limits limits;
    struct tls_context *tls; /* it is taken over, also if the start fails; NULL: plain HTTP */
    struct users *users;     /* it must outlast the APIs */
    struct api_options api;
    /* Called when the ports are bound; connections wait until it returns 0. NULL: none. */
    int (*before_serving)(struct node *node);
};

struct apis {
    struct http *http; /* for http_retire, http_drain and http_set_tls */
    struct api_context *context;
    struct etcd *etcd;
    struct activity_replier *replier;
    struct api_port client_port, admin_port, metrics_port;
};

/* Starts to listen and to answer. ERR_IN_USE and other errors, with *why. */
int apis_start(const struct apis_options *o, struct node *node, struct apis **out, struct why *why);
void apis_stop(struct apis *a); /* joins all threads, and frees all; NULL is fine */

#endif
