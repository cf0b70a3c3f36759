raftd_SOURCES += \
	src/dev/children.c \
	src/dev/children.h \
	src/dev/command.c \
	src/dev/command.h \
	src/dev/dev.c \
	src/dev/lesson_server.c \
	src/dev/lesson_server.h \
	src/dev/limits.h \
	src/dev/network.c \
	src/dev/network.h \
	src/dev/observer.c \
	src/dev/observer.h \
	src/dev/raft_json.c \
	src/dev/raft_json.h

# The stories quote functions from the files of src/raft.
lesson_files = \
	src/dev/lesson/controls.js \
	src/dev/lesson/index.html \
	src/dev/lesson/lesson.css \
	src/dev/lesson/logs.js \
	src/dev/lesson/main.js \
	src/dev/lesson/narration.js \
	src/dev/lesson/player.js \
	src/dev/lesson/ring.js \
	src/dev/lesson/rules.js \
	src/dev/lesson/stories.js \
	src/dev/lesson/story_panel.js \
	src/dev/lesson/story_run.js \
	src/dev/lesson/timeline.js \
	src/raft/config.c \
	src/raft/core.c \
	src/raft/election.c \
	src/raft/follower.c \
	src/raft/leader.c \
	src/raft/progress.c
nodist_raftd_SOURCES = lesson_files.c
CLEANFILES += lesson_files.c
EXTRA_DIST += $(lesson_files) src/dev/README
lesson_files.c: $(lesson_files) $(srcdir)/scripts/build/embed-page.sh
	$(AM_V_GEN)$(srcdir)/scripts/build/embed-page.sh lesson_files $(lesson_files:%=$(srcdir)/%) >$@.new && mv $@.new $@
