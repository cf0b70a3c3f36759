bin_PROGRAMS += raftd
raftd_SOURCES = \
	src/cmd/apis.c \
	src/cmd/apis.h \
	src/cmd/as_etcd/as_etcd.c \
	src/cmd/as_etcd/as_etcd.h \
	src/cmd/as_etcd/config_file.c \
	src/cmd/as_etcd/flags.c \
	src/cmd/as_etcd/flags.h \
	src/cmd/as_etcd/flags_table.c \
	src/cmd/as_etcd/translate.c \
	src/cmd/as_etcd/urls.c \
	src/cmd/env_file.c \
	src/cmd/env_file.h \
	src/cmd/etcd_file.c \
	src/cmd/etcd_file.h \
	src/cmd/etcd_takeover.c \
	src/cmd/etcd_takeover.h \
	src/cmd/file_watch.c \
	src/cmd/file_watch.h \
	src/cmd/limits.h \
	src/cmd/main.c \
	src/cmd/new_cluster.c \
	src/cmd/new_cluster.h \
	src/cmd/options.c \
	src/cmd/options.h \
	src/cmd/options_complete.c \
	src/cmd/options_help.c \
	src/cmd/options_table.c \
	src/cmd/options_table.h \
	src/cmd/recover.c \
	src/cmd/replay.c \
	src/cmd/restore.c \
	src/cmd/restore.h \
	src/cmd/run.c \
	src/cmd/run.h \
	src/cmd/salvage.c \
	src/cmd/salvage.h \
	src/cmd/security_files.c \
	src/cmd/security_files.h \
	src/cmd/skipped_entries.c \
	src/cmd/skipped_entries.h \
	src/cmd/start_check.c \
	src/cmd/stop_guard.c \
	src/cmd/stop_guard.h \
	src/cmd/subcommand.c \
	src/cmd/subcommand.h \
	src/cmd/subcommand_guess.c \
	src/cmd/tls_facts.c \
	src/cmd/tls_facts.h \
	src/cmd/verify.c
raftd_CFLAGS = $(AM_CFLAGS) $(YAML_CFLAGS) $(RAFTD_SRC_CFLAGS)
api_layers = libetcd.a libapi.a libapi_common.a libauth.a libfront.a
raftd_LDADD = $(api_layers) libserver.a libetcd_files.a libstore.a libnet.a libwire.a libraft.a libbase.a \
	$(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(CRYPT_LIBS) $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS) \
	$(YAML_LIBS)
EXTRA_DIST += src/cmd/README src/cmd/as_etcd/README
