noinst_LIBRARIES += libraft.a
libraft_a_SOURCES = \
	src/raft/check.c \
	src/raft/config.c \
	src/raft/core.c \
	src/raft/core.h \
	src/raft/disk.c \
	src/raft/election.c \
	src/raft/field.h \
	src/raft/follower.c \
	src/raft/input.c \
	src/raft/input.h \
	src/raft/leader.c \
	src/raft/limits.h \
	src/raft/progress.c \
	src/raft/raft.h \
	src/raft/reads.c \
	src/raft/send.c \
	src/raft/state.c \
	src/raft/status.c \
	src/raft/store.c \
	src/raft/terms.c \
	src/raft/thrifty.c
libraft_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
EXTRA_DIST += src/raft/README
