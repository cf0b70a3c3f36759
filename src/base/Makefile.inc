noinst_LIBRARIES += libbase.a
libbase_a_SOURCES = \
	src/base/address.c \
	src/base/address.h \
	src/base/advice.c \
	src/base/advice.h \
	src/base/audit_log.c \
	src/base/audit_log.h \
	src/base/backup_command.c \
	src/base/backup_command.h \
	src/base/budget.c \
	src/base/budget.h \
	src/base/bytes.c \
	src/base/bytes.h \
	src/base/chain.c \
	src/base/chain.h \
	src/base/check.c \
	src/base/check.h \
	src/base/checksum.c \
	src/base/checksum.h \
	src/base/chunks.c \
	src/base/chunks.h \
	src/base/clock.c \
	src/base/clock.h \
	src/base/codec.c \
	src/base/codec.h \
	src/base/err.c \
	src/base/err.h \
	src/base/etcd_release.c \
	src/base/etcd_release.h \
	src/base/eventcount.c \
	src/base/eventcount.h \
	src/base/failpoint.h \
	src/base/histogram.c \
	src/base/histogram.h \
	src/base/limits.h \
	src/base/line_file.c \
	src/base/line_file.h \
	src/base/log_field.c \
	src/base/log_field.h \
	src/base/log_limit.c \
	src/base/log_limit.h \
	src/base/logger.c \
	src/base/logger.h \
	src/base/logger_message.c \
	src/base/logger_message.h \
	src/base/logger_outputs.c \
	src/base/logger_outputs.h \
	src/base/mutants.h \
	src/base/notifier.c \
	src/base/notifier.h \
	src/base/options.h \
	src/base/pem.c \
	src/base/pem.h \
	src/base/prefix_table.c \
	src/base/prefix_table.h \
	src/base/profile.c \
	src/base/profile.h \
	src/base/quota.c \
	src/base/quota.h \
	src/base/sd_notify.c \
	src/base/sd_notify.h \
	src/base/search_tree.h \
	src/base/site.c \
	src/base/site.h \
	src/base/stopwatch.c \
	src/base/stopwatch.h \
	src/base/text.c \
	src/base/text.h \
	src/base/thread.c \
	src/base/thread.h \
	src/base/timestamp.c \
	src/base/timestamp.h \
	src/base/unicode.c \
	src/base/unicode.h \
	src/base/upload_destination.c \
	src/base/upload_destination.h \
	src/base/yaml_syntax.c \
	src/base/yaml_syntax.h
if YIELDS
libbase_a_SOURCES += tests/yield.c tests/yield.h
endif
if FAILPOINTS
libbase_a_SOURCES += tests/failpoint.c
endif
libbase_a_CFLAGS = $(AM_CFLAGS) $(YAML_CFLAGS) $(RAFTD_SRC_CFLAGS)
