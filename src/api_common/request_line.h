/* request_line.h -- the log line about an ended request: raftd(8) explains its fields. */
#ifndef API_COMMON_REQUEST_LINE_H
#define API_COMMON_REQUEST_LINE_H

#include "api_common/request_end.h"
#include "base/logger.h"

void request_line_log(enum log_level level, const char *event, const struct ended_request *request);

#endif
