/* An undo is offered only if it can work. */
#include "ctl/keys/undo_offer.h"

#include <stdbool.h>
#include <stdio.h>

#include "ctl/client/fields.h"

/* A full disk moves the floor of the history up to the change. The change is done, so a lack of an
 * answer is no error. */
static bool can_be_undone(struct client *client, long revision)
{
    if (client_ask(client, &(struct request){.http.path = "/status"}) != OUTCOME_DONE)
        return false;
    json_auto_t *status = fields_parse(&client->body);
    const json_t *history = json_object_get(status, "history");

    return json_is_object(history) && field_number(history, "floor") < revision;
}

void undo_offer_end_line(struct client *client, long revision)
{
    if (can_be_undone(client, revision))
        printf(" To take this back: raftctl undo %ld", revision);
    putchar('\n');
}
