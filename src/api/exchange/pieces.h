/* pieces.h -- sends a 200 whose body is made in x->scratch->text while a scan is open. Only in a
 * worker, which may wait for the client.
 *
 * A body of up to 64 KiB has a Content-Length, a longer one is chunked. If that cannot be
 * completed, the connection ends without the last chunk. */
#ifndef API_EXCHANGE_PIECES_H
#define API_EXCHANGE_PIECES_H

#include <stdbool.h>

#include "api/exchange/exchange.h"

/* Sends the text if it fills a piece, and begins the answer unless that has begun. Returns whether
 * the client wants more: it has not gone, and has not just asked for the head. */
bool pieces_send_if_full(struct exchange *x, const char *type);
/* Sends the rest. */
void pieces_end(struct exchange *x, const char *type);
/* For a body that is incomplete. If nothing was sent yet, the answer is 503 with that text. */
void pieces_break_off(struct exchange *x, const char *text);

#endif
