noinst_LIBRARIES += libapi_common.a
libapi_common_a_SOURCES = \
	src/api_common/activity.c \
	src/api_common/activity.h \
	src/api_common/audit_requests.c \
	src/api_common/audit_requests.h \
	src/api_common/calls.c \
	src/api_common/calls.h \
	src/api_common/context.c \
	src/api_common/context.h \
	src/api_common/cors.c \
	src/api_common/cors.h \
	src/api_common/counts.c \
	src/api_common/counts.h \
	src/api_common/ended_request.c \
	src/api_common/ended_request.h \
	src/api_common/feed.c \
	src/api_common/feed.h \
	src/api_common/feed_memory.c \
	src/api_common/feed_private.h \
	src/api_common/feed_store.c \
	src/api_common/feed_values.c \
	src/api_common/forwarding.h \
	src/api_common/inquiry_barrier.c \
	src/api_common/inquiry_barrier.h \
	src/api_common/json_text.c \
	src/api_common/json_text.h \
	src/api_common/limits.h \
	src/api_common/request_begin.c \
	src/api_common/request_begin.h \
	src/api_common/request_end.c \
	src/api_common/request_end.h \
	src/api_common/request_notes.c \
	src/api_common/request_notes.h \
	src/api_common/response.c \
	src/api_common/response.h \
	src/api_common/samples.c \
	src/api_common/samples.h \
	src/api_common/screening.c \
	src/api_common/screening.h \
	src/api_common/slow_requests.c \
	src/api_common/slow_requests.h \
	src/api_common/tally.c \
	src/api_common/tally.h \
	src/api_common/watches.c \
	src/api_common/watches.h
libapi_common_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
EXTRA_DIST += src/api_common/README
