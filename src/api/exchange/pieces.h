/* pieces.h -- sends a response with status 200 in pieces, while the handler is still reading the
 * store. The handler appends the body to its thread's buffer x->scratch->text. Call these functions
 * only in a worker thread, because they may wait for the client.
 *
 * A body of up to 64 KiB has a Content-Length, and a longer body is chunked. If a chunked body
 * cannot be completed, the connection is closed without the last chunk. */
#ifndef API_EXCHANGE_PIECES_H
#define API_EXCHANGE_PIECES_H

#include "api/exchange/exchange.h"

/* Sends the buffered part of the body once it has reached the size of a piece. The headers, with
 * the Content-Type `type`, are sent before the first piece. Returns false if the client needs no
 * more, because it has disconnected or the method is HEAD. */
bool pieces_send_if_full(struct exchange *x, const char *type);
/* Sends the rest of the buffered body, and completes the response. */
void pieces_end(struct exchange *x, const char *type);
/* Aborts a response whose body is incomplete. If nothing has been sent yet, it responds with status
 * 503 and the message `text`. */
void pieces_break_off(struct exchange *x, const char *text);

#endif
