noinst_LIBRARIES += libfront.a
libfront_a_SOURCES = \
	src/front/acceptors.c \
	src/front/acceptors.h \
	src/front/body.c \
	src/front/body.h \
	src/front/client.c \
	src/front/client.h \
	src/front/client_socket.c \
	src/front/client_timeouts.c \
	src/front/http.c \
	src/front/http.h \
	src/front/http1.h \
	src/front/http1_head.c \
	src/front/http1_input.c \
	src/front/http2.c \
	src/front/http2.h \
	src/front/http2_private.h \
	src/front/http_response.c \
	src/front/http_response.h \
	src/front/limits.h \
	src/front/loop.c \
	src/front/loop.h \
	src/front/memory.c \
	src/front/memory.h \
	src/front/pool.c \
	src/front/pool.h \
	src/front/relay.c \
	src/front/relay.h \
	src/front/request.c \
	src/front/request.h \
	src/front/shedding.c \
	src/front/shedding.h \
	src/front/stream.c \
	src/front/stream.h \
	src/front/stream_private.h \
	src/front/tenants.c \
	src/front/tenants.h \
	src/front/worker_queue.c \
	src/front/worker_queue.h \
	src/front/workers.c \
	src/front/workers.h
libfront_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
EXTRA_DIST += src/front/README
