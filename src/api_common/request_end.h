/* request_end.h -- counts a finished request (counts.h), and writes its lines to the log and the
 * audit log: if it was slow, denied or administrative (request_notes.h), or if -trace is set. Every
 * client request ends here, in either API and on any transport. raftd(8) describes the lines.
 *
 * A request ends when the kernel has accepted the last byte of its response, or when its client has
 * disconnected. Each request ends once, in the event loop of the member to which the client sent
 * it, even if that member forwarded the request to the leader. A forwarded HTTP write ends on both
 * members, like a redirected one. An HTTP watch ends when its stream of changes begins. */
#ifndef API_COMMON_REQUEST_END_H
#define API_COMMON_REQUEST_END_H

#include "api_common/context.h"
#include "api_common/ended_request.h"

void request_ended(struct api_context *api, const struct ended_request *request);

#endif
