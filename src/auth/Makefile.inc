noinst_LIBRARIES += libauth.a
libauth_a_SOURCES = \
	src/auth/accounts.c \
	src/auth/accounts.h \
	src/auth/credentials.c \
	src/auth/credentials.h \
	src/auth/inquiry.c \
	src/auth/inquiry.h \
	src/auth/key_set.c \
	src/auth/key_set.h \
	src/auth/limits.h \
	src/auth/login_cache.c \
	src/auth/login_cache.h \
	src/auth/passwords.c \
	src/auth/passwords.h \
	src/auth/throttle.c \
	src/auth/throttle.h \
	src/auth/timed_token.c \
	src/auth/timed_token.h \
	src/auth/users.c \
	src/auth/users.h \
	src/auth/users_expiry.c \
	src/auth/users_explain.c \
	src/auth/users_file.c \
	src/auth/users_file.h \
	src/auth/users_logins.c \
	src/auth/users_private.h
libauth_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
EXTRA_DIST += src/auth/README
