noinst_LIBRARIES += libnet.a
libnet_a_SOURCES = \
	src/net/accept_queue.c \
	src/net/accept_queue.h \
	src/net/certificate.c \
	src/net/certificate.h \
	src/net/certificate_rules.c \
	src/net/certificate_rules.h \
	src/net/dev_channel.c \
	src/net/dev_channel.h \
	src/net/http_call.c \
	src/net/http_call.h \
	src/net/http_head.c \
	src/net/http_head.h \
	src/net/http_list.c \
	src/net/http_list.h \
	src/net/http_message.c \
	src/net/http_message.h \
	src/net/limits.h \
	src/net/link.c \
	src/net/link.h \
	src/net/link_handshake.c \
	src/net/link_private.h \
	src/net/own_addresses.c \
	src/net/own_addresses.h \
	src/net/peer_tls.c \
	src/net/peer_tls.h \
	src/net/resolver.c \
	src/net/resolver.h \
	src/net/secret.c \
	src/net/secret.h \
	src/net/self_signed.c \
	src/net/self_signed.h \
	src/net/socket.c \
	src/net/socket.h \
	src/net/tls.c \
	src/net/tls.h \
	src/net/tls_private.h \
	src/net/validity.c \
	src/net/validity.h
libnet_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
EXTRA_DIST += src/net/README
