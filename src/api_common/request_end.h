/* request_end.h -- the one place where a client's request ends, in either API and on any transport:
 * it is counted (counts.h), and logged if it was slow or with -trace. raftd(8) explains the line.
 *
 * A request ends when the kernel has taken the last of its answer, or when its client has gone. It
 * ends once, in the event loop of the member that the client has asked, also if that member has
 * forwarded it. A watch of the HTTP API ends here when its stream of changes begins. */
#ifndef API_COMMON_REQUEST_END_H
#define API_COMMON_REQUEST_END_H

#include "api_common/context.h"
#include "api_common/ended_request.h"

void request_ended(struct api_context *api, const struct ended_request *request);

#endif
