#include "cmd/apis.h"

#include <stdlib.h>

#include "base/advice.h"
#include "base/check.h"
#include "etcd/etcd.h"

static enum err listen_on_all(struct apis *a, const struct options *o, const char *bind,
                              const struct listener *listener, struct why *why)
{
    enum err err = 0;

    for (unsigned n = 0; err == 0 && options_listen_host(o, bind, n) != NULL; n++)
        err = http_listen(a->http, options_listen_host(o, bind, n), listener, why);
    return err;
}

static enum err listen_for_clients(struct apis *a, const struct options *o, const char *bind, struct listener listener,
                                   struct why *why)
{
    const struct http_binding http_api = {&api_protocol, &a->client_port};

    a->client_port = api_client_port(a->context, o->profile);
    if (o->profile == PROFILE_RAFTD) {
        listener.http1[0] = (struct http_binding){&etcd_gateway_protocol, a->etcd};
        listener.http1[1] = http_api;
        listener.http2 = (struct http2_binding){&etcd_grpc_protocol, a->etcd};
    } else {
        listener.http1[0] = http_api;
    }
    return listen_on_all(a, o, bind, &listener, why);
}

static enum err listen_for_administrators(struct apis *a, const struct options *o, struct why *why)
{
    struct listener listener = {.port = (uint16_t)o->admin_port, .option = "-admin"};

    a->admin_port = api_admin_port(a->context);
    listener.http1[0] = (struct http_binding){&api_protocol, &a->admin_port};
    return listen_on_all(a, o, o->listen, &listener, why);
}

static enum err listen_for_monitors(struct apis *a, const char *bind, struct listener listener, struct why *why)
{
    a->metrics_port = api_metrics_port(a->context);
    listener.http1[0] = (struct http_binding){&etcd_health_protocol, a->etcd};
    listener.http1[1] = (struct http_binding){&api_protocol, &a->metrics_port};
    return http_listen(a->http, bind, &listener, why);
}

static enum err listen_at_endpoint(struct apis *a, const struct options *o, const struct endpoint *at, struct why *why)
{
    const struct listener listener = {.port = at->address.port,
                                      .option = at->flag,
                                      .is_plain = !at->address.tls,
                                      .admits_plain = at->admits_plain,
                                      .is_local_only = at->is_local_only,
                                      .allowed_hosts = at->allowed_hosts};

    if (at->is_metrics)
        return listen_for_monitors(a, at->address.host, listener, why);
    return listen_for_clients(a, o, at->address.host, listener, why);
}

static enum err listen_at_endpoints(struct apis *a, const struct options *o, struct why *why)
{
    static const char *const port_options[] = {
        [PROFILE_RAFTD] = "-port",
        [PROFILE_RAFTEXAMPLE] = "--port",
        [PROFILE_SHAJ13] = "-api",
        [PROFILE_BALSA] = "-http-server-port",
    };
    const struct listener listener = {.port = (uint16_t)o->port, .option = port_options[o->profile]};
    enum err err = 0;

    if (o->endpoint_count == 0)
        return listen_for_clients(a, o, options_client_bind(o), listener, why);
    for (unsigned i = 0; i < o->endpoint_count && err == 0; i++)
        err = listen_at_endpoint(a, o, &o->endpoints[i], why);
    return err;
}

enum err apis_start(const struct apis_options *o, struct node *node, struct apis **out, struct why *why)
{
    const struct http_options http = {
        .workers = o->workers,
        .limits = o->limits,
        .tls = o->tls,
        .notifier = service_notifier(node),
    };
    const struct address *metrics = &o->server->metrics_address;
    struct apis *a = xcalloc(1, sizeof *a);
    enum err err;

    a->http = http_new(&http);
    a->context = api_context_new(&o->api, node, o->users, a->http);
    a->etcd = etcd_new(a->context);
    a->forwarded_port = api_client_port(a->context, PROFILE_RAFTD);
    a->context->forwarding.listener.http1[0] = (struct http_binding){&api_protocol, &a->forwarded_port};
    a->responder = activity_responder_new(a->context);
    err = listen_at_endpoints(a, o->server, why);
    if (err == 0 && o->server->admin_port != 0)
        err = listen_for_administrators(a, o->server, why);
    if (err == 0 && metrics->port != 0)
        err = listen_for_monitors(
            a, metrics->host, (struct listener){.port = metrics->port, .option = advice("-metrics"), .is_plain = true},
            why);
    if (err == 0 && o->before_serving != NULL)
        err = o->before_serving(node);
    if (err == 0)
        err = http_start(a->http, why);
    if (err != 0) {
        apis_stop(a);
        return err;
    }
    *out = a;
    return 0;
}

void apis_stop(struct apis *a)
{
    if (a == NULL)
        return;
    http_stop(a->http);
    activity_responder_free(a->responder);
    etcd_free(a->etcd);
    api_context_free(a->context);
    http_free(a->http);
    free(a);
}
