bin_PROGRAMS += raftd
raftd_SOURCES = \
	src/cmd/apis.c \
	src/cmd/apis.h \
	src/cmd/as_etcd/as_etcd.c \
	src/cmd/as_etcd/as_etcd.h \
	src/cmd/as_etcd/auto_tls.c \
	src/cmd/as_etcd/auto_tls.h \
	src/cmd/as_etcd/client_urls.c \
	src/cmd/as_etcd/config_file.c \
	src/cmd/as_etcd/etcd_takeover.c \
	src/cmd/as_etcd/etcd_takeover.h \
	src/cmd/as_etcd/flag_names.c \
	src/cmd/as_etcd/flags.c \
	src/cmd/as_etcd/flags.h \
	src/cmd/as_etcd/flags_table.c \
	src/cmd/as_etcd/marker.c \
	src/cmd/as_etcd/marker.h \
	src/cmd/as_etcd/member_dir.c \
	src/cmd/as_etcd/member_dir.h \
	src/cmd/as_etcd/peer_file.c \
	src/cmd/as_etcd/peer_file.h \
	src/cmd/as_etcd/peer_urls.c \
	src/cmd/as_etcd/takeover_draft.c \
	src/cmd/as_etcd/takeover_draft.h \
	src/cmd/as_etcd/takeover_election.c \
	src/cmd/as_etcd/takeover_election.h \
	src/cmd/as_etcd/takeover_rules.c \
	src/cmd/as_etcd/takeover_rules.h \
	src/cmd/as_etcd/takeover_vote.c \
	src/cmd/as_etcd/takeover_vote.h \
	src/cmd/as_etcd/tls.c \
	src/cmd/as_etcd/translate.c \
	src/cmd/as_etcd/urls.c \
	src/cmd/as_etcd/urls.h \
	src/cmd/file_watch.c \
	src/cmd/file_watch.h \
	src/cmd/limits.h \
	src/cmd/main.c \
	src/cmd/offline/convert.c \
	src/cmd/offline/datadir_backup.c \
	src/cmd/offline/datadir_backup.h \
	src/cmd/offline/etcd_file.c \
	src/cmd/offline/etcd_file.h \
	src/cmd/offline/new_cluster.c \
	src/cmd/offline/new_cluster.h \
	src/cmd/offline/progress.c \
	src/cmd/offline/progress.h \
	src/cmd/offline/recover.c \
	src/cmd/offline/recover.h \
	src/cmd/offline/replay.c \
	src/cmd/offline/restore.c \
	src/cmd/offline/restore.h \
	src/cmd/offline/salvage.c \
	src/cmd/offline/salvage.h \
	src/cmd/offline/skipped_entries.c \
	src/cmd/offline/skipped_entries.h \
	src/cmd/offline/verify.c \
	src/cmd/options/env_file.c \
	src/cmd/options/env_file.h \
	src/cmd/options/options.c \
	src/cmd/options/options.h \
	src/cmd/options/options_complete.c \
	src/cmd/options/options_help.c \
	src/cmd/options/options_quotas.c \
	src/cmd/options/options_table.c \
	src/cmd/options/options_table.h \
	src/cmd/preflight/members.c \
	src/cmd/preflight/preflight.c \
	src/cmd/preflight/preflight.h \
	src/cmd/rehearsal/data.c \
	src/cmd/rehearsal/rehearsal.c \
	src/cmd/rehearsal/rehearsal.h \
	src/cmd/rehearsal/space.c \
	src/cmd/run.c \
	src/cmd/run.h \
	src/cmd/run_private.h \
	src/cmd/run_reports.c \
	src/cmd/security_files.c \
	src/cmd/security_files.h \
	src/cmd/start/check.c \
	src/cmd/start/plan.c \
	src/cmd/start/plan.h \
	src/cmd/start/survey.c \
	src/cmd/start/survey.h \
	src/cmd/stop_guard.c \
	src/cmd/stop_guard.h \
	src/cmd/subcommand.c \
	src/cmd/subcommand.h \
	src/cmd/subcommand_guess.c \
	src/cmd/tls_info.c \
	src/cmd/tls_info.h
raftd_CFLAGS = $(AM_CFLAGS) $(YAML_CFLAGS) $(RAFTD_SRC_CFLAGS)
api_layers = libetcd.a libapi.a libapi_common.a libauth.a libfront.a
raftd_LDADD = $(api_layers) libserver.a libetcd_files.a libstore.a libnet.a libwire.a libraft.a libbase.a \
	$(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(CRYPT_LIBS) $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS) \
	$(YAML_LIBS)
EXTRA_DIST += src/cmd/README src/cmd/as_etcd/README
