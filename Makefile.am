# One Makefile for everything; a library per layer, whose symbols scripts/check/layers.sh checks (src/README).
# Sections are in the order of the layers: raft knows nothing, base knows libc, and so on up to raftd itself.

# A layer:   libbase_a_SOURCES = ..., libbase_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
# A program: LDADD lists layers from the top down, then the outside libraries: $(CIVETWEB_LIBS) $(LMDB_LIBS)
#            $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS).
# The rules for tests stand beside them, from tests/Makefile.inc on.

AM_CPPFLAGS = -I$(top_srcdir)/src -D_GNU_SOURCE $(RAFTD_CPPFLAGS)
AM_CFLAGS = $(RAFTD_CFLAGS) $(LMDB_CFLAGS) $(XXHASH_CFLAGS) $(CRYPTO_CFLAGS) $(CRYPT_CFLAGS) $(JANSSON_CFLAGS) $(NGHTTP2_CFLAGS) $(CHECK_CFLAGS)
AM_LDFLAGS = $(RAFTD_LDFLAGS)

noinst_LIBRARIES =
bin_PROGRAMS =
noinst_PROGRAMS =
EXTRA_DIST =
EXTRA_PROGRAMS =
CLEANFILES = $(EXTRA_PROGRAMS)

# ---- src/base ----
noinst_LIBRARIES += libbase.a
libbase_a_SOURCES = \
	src/base/limits.h \
	src/base/address.c src/base/address.h \
	src/base/budget.c src/base/budget.h \
	src/base/bytes.c src/base/bytes.h \
	src/base/chain.c src/base/chain.h \
	src/base/check.c src/base/check.h \
	src/base/chunks.c src/base/chunks.h \
	src/base/checksum.c src/base/checksum.h \
	src/base/clock.c src/base/clock.h \
	src/base/codec.c src/base/codec.h \
	src/base/err.c src/base/err.h src/base/histogram.c src/base/histogram.h \
	src/base/failpoint.h \
	src/base/mutants.h \
	src/base/notifier.c src/base/notifier.h \
	src/base/eventcount.c src/base/eventcount.h \
	src/base/log_field.c src/base/log_field.h \
	src/base/log_limit.c src/base/log_limit.h \
	src/base/logger.c src/base/logger.h \
	src/base/logger_message.c src/base/logger_message.h \
	src/base/pem.c src/base/pem.h \
	src/base/prefix_table.c src/base/prefix_table.h \
	src/base/sd_notify.c src/base/sd_notify.h src/base/search_tree.h \
	src/base/stopwatch.c src/base/stopwatch.h \
	src/base/profile.c src/base/profile.h src/base/options.h \
	src/base/text.c src/base/text.h \
	src/base/timestamp.c src/base/timestamp.h \
	src/base/thread.c src/base/thread.h
if YIELDS
libbase_a_SOURCES += tests/yield.c tests/yield.h
endif
if FAILPOINTS
libbase_a_SOURCES += tests/failpoint.c
endif
libbase_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/raft ----
noinst_LIBRARIES += libraft.a
libraft_a_SOURCES = \
	src/raft/limits.h \
	src/raft/check.c \
	src/raft/config.c \
	src/raft/core.c src/raft/core.h \
	src/raft/disk.c \
	src/raft/election.c \
	src/raft/field.h \
	src/raft/follower.c \
	src/raft/input.c src/raft/input.h \
	src/raft/leader.c \
	src/raft/progress.c \
	src/raft/raft.h \
	src/raft/reads.c \
	src/raft/thrifty.c \
	src/raft/send.c \
	src/raft/state.c \
	src/raft/status.c \
	src/raft/store.c \
	src/raft/terms.c
libraft_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/wire ----
noinst_LIBRARIES += libwire.a
libwire_a_SOURCES = \
	src/wire/limits.h \
	src/wire/auth.c src/wire/auth.h src/wire/auth_change.c src/wire/auth_change.h \
	src/wire/auth_lists.c src/wire/auth_lists.h src/wire/auth_update.c src/wire/auth_update.h \
	src/wire/base64.c src/wire/base64.h \
	src/wire/changes.c src/wire/changes.h src/wire/catch_up.h \
	src/wire/command.c src/wire/command.h \
	src/wire/cost.c src/wire/cost.h \
	src/wire/content.c src/wire/content.h \
	src/wire/dump.c src/wire/dump.h \
	src/wire/entry.c src/wire/entry.h \
	src/wire/entry_pieces.c src/wire/entry_pieces.h \
	src/wire/frame.c src/wire/frame.h \
	src/wire/history.c src/wire/history.h \
	src/wire/history_filter.c src/wire/history_filter.h \
	src/wire/row_runs.c src/wire/row_runs.h \
	src/wire/integrity.c src/wire/integrity.h \
	src/wire/space_report.c src/wire/space_report.h \
	src/wire/survey.c src/wire/survey.h \
	src/wire/json_line.c src/wire/json_line.h \
	src/wire/key.c src/wire/key.h \
	src/wire/right.c src/wire/right.h \
	src/wire/backup_name.c src/wire/backup_name.h \
	src/wire/metadata.c src/wire/metadata.h \
	src/wire/members.c src/wire/members.h \
	src/wire/message.c src/wire/message.h \
	src/wire/old/old_forms.c src/wire/old/old_forms.h \
	src/wire/old/old_lease.c src/wire/old/old_lease.h \
	src/wire/old/old_rules.c src/wire/old/old_rules.h \
	src/wire/pairs.c src/wire/pairs.h src/wire/pairs_read.c \
	src/wire/protobuf.c src/wire/protobuf.h \
	src/wire/reader.c src/wire/reader.h \
	src/wire/record.c src/wire/record.h \
	src/wire/txn.c src/wire/txn.h src/wire/txn_output.c src/wire/txn_output.h \
	src/wire/recording.c src/wire/recording.h \
	src/wire/snapshot_transfer.c src/wire/snapshot_transfer.h
libwire_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/store ----
noinst_LIBRARIES += libstore.a
libstore_a_SOURCES = \
	src/store/limits.h \
	src/store/backup_folder.c src/store/backup_folder.h \
	src/store/backup_retention.c src/store/backup_retention.h \
	src/store/datadir.c src/store/datadir.h \
	src/store/datadir_copy.c \
	src/store/datadir_identity.c \
	src/store/datadir_owner.c \
	src/store/datadir_private.h \
	src/store/verify.c src/store/verify.h \
	src/store/disk/limits.h \
	src/store/disk/ballast.c src/store/disk/ballast.h \
	src/store/disk/dump_file.c src/store/disk/dump_file.h \
	src/store/disk/file.c src/store/disk/file.h \
	src/store/disk/flush.c \
	src/store/disk/whole_write.c src/store/disk/whole_write.h \
	src/store/import/limits.h \
	src/store/import/bbolt.c src/store/import/bbolt.h \
	src/store/import/import_auth.c src/store/import/import_auth.h \
	src/store/import/import.c src/store/import/import.h \
	src/store/import/sorter.c src/store/import/sorter.h \
	src/store/kv/limits.h \
	src/store/kv/key_table.c src/store/kv/key_table.h \
	src/store/kv/auth_mirror.c src/store/kv/auth_mirror.h \
	src/store/kv/kv_applying.c src/store/kv/kv_applying.h \
	src/store/kv/kv_auth.c src/store/kv/kv_auth.h src/store/kv/kv_auth_table.c \
	src/store/kv/kv_bookmarks.c src/store/kv/kv_bookmarks.h \
	src/store/kv/kv_changeover.c \
	src/store/kv/kv_command.c src/store/kv/kv_command.h \
	src/store/kv/kv_cost.c src/store/kv/kv_cost.h \
	src/store/kv/kv_count.c src/store/kv/kv_count.h \
	src/store/kv/kv_decide.c \
	src/store/kv/kv_dump.c \
	src/store/kv/kv_catch_up.c src/store/kv/kv_catch_up.h \
	src/store/kv/kv_floor.c src/store/kv/kv_floor.h src/store/kv/kv_times.c src/store/kv/kv_top_writer.c \
	src/store/kv/kv_history.h \
	src/store/kv/kv_leases.c src/store/kv/kv_leases.h \
	src/store/kv/kv_past.c src/store/kv/kv_past.h \
	src/store/kv/kv_private.h \
	src/store/kv/kv_quarantine.c \
	src/store/kv/kv_range.c src/store/kv/kv_range.h \
	src/store/kv/kv_read_txn.c \
	src/store/kv/kv_recent.c src/store/kv/kv_recent.h \
	src/store/kv/kv_record.c \
	src/store/kv/kv_pages.c src/store/kv/kv_pages.h \
	src/store/kv/kv_replay.c \
	src/store/kv/kv_restore.c \
	src/store/kv/kv_rows.c \
	src/store/kv/kv_space.c \
	src/store/kv/kv_state.c \
	src/store/kv/kv_store.c src/store/kv/kv_store.h \
	src/store/kv/kv_tables.h \
	src/store/kv/kv_txn.c src/store/kv/kv_txn.h \
	src/store/kv/kv_undo.c src/store/kv/kv_undo.h \
	src/store/kv/kv_walk.c src/store/kv/kv_walk.h \
	src/store/kv/key_notes.c src/store/kv/key_notes.h \
	src/store/kv/kv_write_txn.c \
	src/store/lmdb/limits.h \
	src/store/lmdb/env.c src/store/lmdb/env.h \
	src/store/lmdb/env_open.c \
	src/store/lmdb/env_private.h \
	src/store/lmdb/env_shadow.c \
	src/store/lmdb/env_space.c \
	src/store/lmdb/env_spill.c \
	src/store/lmdb/env_split.c \
	src/store/lmdb/env_write.c \
	src/store/lmdb/guard.c src/store/lmdb/guard.h \
	src/store/lmdb/library.c src/store/lmdb/library.h \
	src/store/log/limits.h \
	src/store/log/log_journal.c src/store/log/log_journal.h \
	src/store/log/log_state.c src/store/log/log_state.h \
	src/store/log/log_store.c src/store/log/log_store.h \
	src/store/log/log_table.c src/store/log/log_table.h
libstore_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/net ----
noinst_LIBRARIES += libnet.a
libnet_a_SOURCES = \
	src/net/limits.h \
	src/net/accept_queue.c src/net/accept_queue.h \
	src/net/certificate.c src/net/certificate.h \
	src/net/http_call.c src/net/http_call.h \
	src/net/http_head.c src/net/http_head.h \
	src/net/http_list.c src/net/http_list.h \
	src/net/http_message.c src/net/http_message.h \
	src/net/link.c src/net/link.h \
	src/net/link_handshake.c src/net/link_private.h \
	src/net/secret.c src/net/secret.h \
	src/net/validity.c src/net/validity.h \
	src/net/socket.c src/net/socket.h \
	src/net/tls.c src/net/tls.h
libnet_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/server ----
noinst_LIBRARIES += libserver.a
libserver_a_SOURCES = \
	src/server/tasks/limits.h \
	src/server/tasks/applier.c \
	src/server/tasks/audit.c src/server/tasks/audit.h \
	src/server/tasks/archiver.c src/server/state/backup_schedule.c src/server/state/backup_schedule.h \
	src/server/tasks/backup_command.c src/server/tasks/backup_command.h \
	src/server/tasks/backup_queue.c src/server/tasks/backup_queue.h \
	src/server/tasks/scrubber.c \
	src/server/state/limits.h \
	src/server/state/reconfig.c src/server/state/reconfig.h \
	src/server/state/rejoin.c src/server/state/rejoin.h \
	src/server/state/changeover.c src/server/state/changeover.h \
	src/server/state/envelopes.c src/server/state/envelopes.h \
	src/server/state/countdowns.c src/server/state/countdowns.h src/server/tasks/expirer.c \
	src/server/state/elapsed.c src/server/state/elapsed.h \
	src/server/state/leap.c src/server/state/leap.h \
	src/server/state/change_lists.c src/server/state/change_lists.h \
	src/server/state/surveys.c src/server/state/surveys.h \
	src/server/service/limits.h \
	src/server/service/service_survey.c src/server/service/service_survey.h \
	src/server/service/service_leases.c src/server/service/service_locks.c src/server/service/service_leases.h \
	src/server/state/conditions.c src/server/state/conditions.h \
	src/server/service/condition.c src/server/service/condition.h \
	src/server/state/seeds.c src/server/state/seeds.h \
	src/server/state/stall.c src/server/state/stall.h \
	src/server/state/successor.c src/server/state/successor.h \
	src/server/state/deliver.c src/server/state/deliver.h \
	src/server/state/membership.c src/server/state/membership.h \
	src/server/limits.h \
	src/server/event.c src/server/event.h \
	src/server/state/integrity.c src/server/state/integrity.h \
	src/server/join/limits.h \
	src/server/join/join.c src/server/join/join.h src/server/join/seeker.c \
	src/server/node.c src/server/node.h \
	src/server/join/peer_http.c src/server/join/peer_http.h \
	src/server/service/service_json.c src/server/service/service_json.h \
	src/server/receiver.c \
	src/server/tasks/recorder.c src/server/tasks/recorder.h \
	src/server/replay.c src/server/replay.h \
	src/server/state/request.c src/server/state/request.h \
	src/server/state/request_times.c src/server/state/request_times.h \
	src/server/task.c src/server/task.h \
	src/server/state/retention.c src/server/state/retention.h src/server/tasks/retainer.c \
	src/server/state/clocks.c src/server/state/clocks.h \
	src/server/state/history_conditions.c src/server/state/history_conditions.h \
	src/server/tasks/sender.c \
	src/server/service/service.c src/server/service/service.h \
	src/server/service/service_auth.c src/server/service/service_auth.h \
	src/server/service/service_backup.c src/server/service/service_bulk.c \
	src/server/service/service_calls.c src/server/service/service_members.c \
	src/server/service/service_conditions.c \
	src/server/service/service_cluster.c src/server/service/service_invited.c \
	src/server/service/service_range.c src/server/service/service_range.h \
	src/server/service/service_restore.c \
	src/server/service/service_private.h src/server/service/service_reads.c \
	src/server/service/long_read.c src/server/service/long_read.h \
	src/server/service/service_history.h src/server/service/service_changes.c src/server/service/service_undo.c \
	src/server/service/service_secret.c src/server/service/service_status.c \
	src/server/incoming.c src/server/incoming.h \
	src/server/start.c src/server/start.h \
	src/server/state/peers.c src/server/state/peers.h \
	src/server/state/shared.c src/server/state/shared.h \
	src/server/state/space.c src/server/state/space.h \
	src/server/tasks/snapshotter.c \
	src/server/state/tail.c src/server/state/tail.h \
	src/server/tasks/housekeeping.c src/server/tasks/housekeeping.h \
	src/server/tasks/timer.c \
	src/server/state/snapshot_transfer.c src/server/state/snapshot_transfer.h \
	src/server/tasks/writer.c src/server/tasks/checkpointer.c
libserver_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/front ----
noinst_LIBRARIES += libfront.a
libfront_a_SOURCES = \
	src/front/limits.h \
	src/front/acceptors.c src/front/acceptors.h \
	src/front/body.c src/front/body.h \
	src/front/client.c src/front/client.h \
	src/front/client_socket.c \
	src/front/client_timeouts.c \
	src/front/http.c src/front/http.h \
	src/front/http1.h \
	src/front/http1_head.c \
	src/front/http1_input.c \
	src/front/http2.c src/front/http2.h \
	src/front/http2_private.h \
	src/front/loop.c src/front/loop.h \
	src/front/memory.c src/front/memory.h \
	src/front/pool.c src/front/pool.h \
	src/front/relay.c src/front/relay.h \
	src/front/reply.c src/front/reply.h \
	src/front/request.c src/front/request.h \
	src/front/stream.c src/front/stream.h \
	src/front/stream_private.h \
	src/front/workers.c src/front/workers.h
libfront_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/auth ----
noinst_LIBRARIES += libauth.a
libauth_a_SOURCES = \
	src/auth/accounts.c src/auth/accounts.h \
	src/auth/credentials.c src/auth/credentials.h \
	src/auth/inquiry.c src/auth/inquiry.h \
	src/auth/key_set.c src/auth/key_set.h \
	src/auth/limits.h \
	src/auth/login_cache.c src/auth/login_cache.h \
	src/auth/passwords.c src/auth/passwords.h \
	src/auth/throttle.c src/auth/throttle.h \
	src/auth/users.c src/auth/users.h \
	src/auth/users_explain.c \
	src/auth/users_file.c src/auth/users_file.h
libauth_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/api_common ----
noinst_LIBRARIES += libapi_common.a
libapi_common_a_SOURCES = \
	src/api_common/limits.h \
	src/api_common/activity.c src/api_common/activity.h src/api_common/tally.c src/api_common/tally.h \
	src/api_common/answer.c src/api_common/answer.h \
	src/api_common/calls.c src/api_common/calls.h \
	src/api_common/context.c src/api_common/context.h \
	src/api_common/counts.c src/api_common/counts.h \
	src/api_common/ended_request.c src/api_common/ended_request.h \
	src/api_common/feed.c src/api_common/feed.h src/api_common/feed_private.h \
	src/api_common/feed_memory.c \
	src/api_common/feed_store.c \
	src/api_common/inquiry_barrier.c src/api_common/inquiry_barrier.h \
	src/api_common/request_begin.c src/api_common/request_begin.h \
	src/api_common/request_end.c src/api_common/request_end.h \
	src/api_common/screening.c src/api_common/screening.h \
	src/api_common/slow_requests.c src/api_common/slow_requests.h \
	src/api_common/watches.c src/api_common/watches.h
libapi_common_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/api ----
noinst_LIBRARIES += libapi.a
libapi_a_SOURCES = \
	src/api/limits.h \
	src/api/exchange/access.c src/api/exchange/access.h \
	src/api/exchange/user_limits.c src/api/exchange/user_limits.h \
	src/api/monitoring/activity.c src/api/monitoring/activity_reply.c \
	src/api/monitoring/activity_rows.c src/api/monitoring/activity_rows.h src/api/monitoring/activity_watches.c src/api/monitoring/activity_watches.h \
	src/api/api.h \
	src/api/admin/backup.c \
	src/api/exchange/body.c src/api/exchange/body.h \
	src/api/kv/bulk.c src/api/kv/bulk.h \
	src/api/exchange/plain_types.c src/api/exchange/plain_types.h \
	src/api/admin/cluster.c \
	src/api/dispatch.c \
	src/api/exchange/etag.c src/api/exchange/etag.h \
	src/api/exchange/exchange.c src/api/exchange/exchange.h \
	src/api/exchange/exchange_memory.c \
	src/api/handlers.h \
	src/api/history/history.c \
	src/api/admin/info.c \
	src/api/exchange/json_body.c src/api/exchange/json_body.h \
	src/api/exchange/key_calls.c \
	src/api/kv/kv.c \
	src/api/users/last_uses.c src/api/users/last_uses.h \
	src/api/kv/listing.c src/api/kv/listing.h \
	src/api/admin/members.c \
	src/api/monitoring/metrics.c \
	src/api/monitoring/metrics_requests.c src/api/monitoring/metrics_requests.h \
	src/api/monitoring/metrics_text.c src/api/monitoring/metrics_text.h \
	src/api/page.c src/api/page.h \
	src/api/history/filter_query.c src/api/history/filter_query.h \
	src/api/history/past.c src/api/history/past.h \
	src/api/exchange/pieces.c src/api/exchange/pieces.h \
	src/api/profiles/profile.c src/api/profiles/profile.h \
	src/api/profiles/profile_balsa.c \
	src/api/profiles/profile_raftexample.c \
	src/api/profiles/profile_shaj13.c \
	src/api/exchange/query.c src/api/exchange/query.h \
	src/api/exchange/refusal.c src/api/exchange/refusal.h \
	src/api/users/revoke_message.c src/api/users/revoke_message.h \
	src/api/users/rights_text.c src/api/users/rights_text.h \
	src/api/routes.c src/api/routes.h \
	src/api/kv/ttl.c \
	src/api/kv/txn.c \
	src/api/history/undo.c \
	src/api/users/user.c \
	src/api/users/user_request.c src/api/users/user_request.h \
	src/api/users/users_change.c \
	src/api/users/users_list.c \
	src/api/kv/watch.c \
	src/api/kv/watch_lines.c src/api/kv/watch_lines.h
libapi_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

console_files = \
	src/api/console/activity_tab.js \
	src/api/console/api.js \
	src/api/console/bytes.js \
	src/api/console/cluster_tab.js \
	src/api/console/console.css \
	src/api/console/deletion.js \
	src/api/console/dialog.js \
	src/api/console/diff.js \
	src/api/console/dom.js \
	src/api/console/editor.js \
	src/api/console/graphs.js \
	src/api/console/health.js \
	src/api/console/history_search.js src/api/console/history_tab.js \
	src/api/console/icon.svg \
	src/api/console/index.html \
	src/api/console/key_panel.js \
	src/api/console/keys_tab.js \
	src/api/console/live.js \
	src/api/console/main.js \
	src/api/console/members.js \
	src/api/console/raft_tab.js \
	src/api/console/route.js \
	src/api/console/samples.js \
	src/api/console/session.js \
	src/api/console/table.js \
	src/api/console/undo.js \
	src/api/console/user_dialogs.js \
	src/api/console/users_tab.js \
	src/api/console/value.js \
	src/api/console/words.js \
	src/api/console/writes.js
nodist_libapi_a_SOURCES = page_files.c
CLEANFILES += page_files.c
EXTRA_DIST += $(console_files) scripts/embed-page.sh
page_files.c: $(console_files) $(srcdir)/scripts/embed-page.sh
	$(AM_V_GEN)(cd $(srcdir) && scripts/embed-page.sh $(console_files)) >$@.new && mv $@.new $@

# ---- src/etcd ----
noinst_LIBRARIES += libetcd.a
libetcd_a_SOURCES = \
	src/etcd/limits.h \
	src/etcd/etcd.c src/etcd/etcd.h \
	src/etcd/methods.c src/etcd/methods.h \
	src/etcd/admin/auth.c src/etcd/admin/auth.h \
	src/etcd/admin/auth_role.c \
	src/etcd/admin/auth_user.c \
	src/etcd/admin/auth_write.c src/etcd/admin/auth_write.h \
	src/etcd/admin/cluster.c src/etcd/admin/cluster.h \
	src/etcd/admin/health.c src/etcd/admin/health.h \
	src/etcd/admin/maintenance.c src/etcd/admin/maintenance.h \
	src/etcd/kv/kv.c src/etcd/kv/kv.h \
	src/etcd/kv/kv_check.c src/etcd/kv/kv_check.h \
	src/etcd/kv/kv_duplicates.c src/etcd/kv/kv_duplicates.h \
	src/etcd/kv/kv_list.c src/etcd/kv/kv_list.h \
	src/etcd/kv/kv_plan.c src/etcd/kv/kv_plan.h \
	src/etcd/kv/kv_response.c src/etcd/kv/kv_response.h \
	src/etcd/lease/lease.c src/etcd/lease/lease.h \
	src/etcd/lease/lease_rights.c src/etcd/lease/lease_rights.h \
	src/etcd/lock/candidate.c src/etcd/lock/candidate.h \
	src/etcd/lock/election.c src/etcd/lock/election.h \
	src/etcd/lock/key_watch.c src/etcd/lock/key_watch.h \
	src/etcd/lock/lock.c src/etcd/lock/lock.h \
	src/etcd/lock/observer.c \
	src/etcd/lock/recipe.c src/etcd/lock/recipe.h \
	src/etcd/message/grpc_frame.c src/etcd/message/grpc_frame.h \
	src/etcd/message/json_numbers.c src/etcd/message/json_numbers.h \
	src/etcd/message/key_range.c src/etcd/message/key_range.h \
	src/etcd/message/kv_op.c src/etcd/message/kv_op.h \
	src/etcd/message/message_json.c src/etcd/message/message_json.h \
	src/etcd/message/messages.c src/etcd/message/messages.h \
	src/etcd/rpc/forward.c src/etcd/rpc/forward.h \
	src/etcd/rpc/internal_request.c src/etcd/rpc/internal_request.h \
	src/etcd/rpc/method_table.c src/etcd/rpc/method_table.h \
	src/etcd/rpc/offload.c src/etcd/rpc/offload.h \
	src/etcd/rpc/pipeline.c src/etcd/rpc/pipeline.h \
	src/etcd/rpc/rpc.c src/etcd/rpc/rpc.h \
	src/etcd/rpc/rpc_begin.c \
	src/etcd/rpc/rpc_deadline.c \
	src/etcd/rpc/rpc_errors.c src/etcd/rpc/rpc_errors.h \
	src/etcd/rpc/rpc_fail.c src/etcd/rpc/rpc_fail.h \
	src/etcd/rpc/rpc_memory.c src/etcd/rpc/rpc_memory.h \
	src/etcd/rpc/rpc_output.c src/etcd/rpc/rpc_output.h \
	src/etcd/rpc/rpc_private.h \
	src/etcd/rpc/rpc_reads.c src/etcd/rpc/rpc_reads.h \
	src/etcd/rpc/rpc_stats.c src/etcd/rpc/rpc_stats.h \
	src/etcd/rpc/rpc_may.c src/etcd/rpc/rpc_passwords.c src/etcd/rpc/rpc_passwords.h \
	src/etcd/rpc/rpc_limits.c src/etcd/rpc/rpc_limits.h \
	src/etcd/rpc/rpc_release.c src/etcd/rpc/rpc_release.h \
	src/etcd/rpc/rpc_rights.c src/etcd/rpc/rpc_rights.h \
	src/etcd/rpc/rpc_waits.c src/etcd/rpc/rpc_waits.h \
	src/etcd/rpc/transport.h \
	src/etcd/transport/gateway.c \
	src/etcd/transport/grpc.c src/etcd/transport/grpc.h \
	src/etcd/watch/watch.c src/etcd/watch/watch.h \
	src/etcd/watch/watch_encoding.c src/etcd/watch/watch_encoding.h \
	src/etcd/watch/watch_events.c src/etcd/watch/watch_events.h \
	src/etcd/watch/watch_large.c src/etcd/watch/watch_large.h \
	src/etcd/watch/watch_stream.c src/etcd/watch/watch_stream.h
libetcd_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- raftd ----
bin_PROGRAMS += raftd
raftd_SOURCES = src/cmd/apis.c src/cmd/apis.h \
	src/cmd/limits.h \
	src/cmd/env_file.c src/cmd/env_file.h \
	src/cmd/etcd_file.c src/cmd/etcd_file.h \
	src/cmd/tls_facts.c src/cmd/tls_facts.h \
	src/cmd/file_watch.c src/cmd/file_watch.h \
	src/cmd/skipped_entries.c src/cmd/skipped_entries.h \
	src/cmd/main.c src/cmd/options.c src/cmd/options.h src/cmd/options_complete.c \
	src/cmd/options_help.c src/cmd/options_table.c src/cmd/options_table.h src/cmd/subcommand_guess.c \
	src/cmd/new_cluster.c src/cmd/new_cluster.h \
	src/cmd/recover.c src/cmd/replay.c src/cmd/restore.c src/cmd/run.c src/cmd/run.h src/cmd/subcommand.c src/cmd/subcommand.h \
	src/cmd/start_check.c src/cmd/stop_guard.c src/cmd/stop_guard.h src/cmd/verify.c src/cmd/dev.c
raftd_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
api_layers = libetcd.a libapi.a libapi_common.a libauth.a libfront.a
raftd_LDADD = $(api_layers) libserver.a libstore.a libnet.a libwire.a libraft.a libbase.a \
	$(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(CRYPT_LIBS) $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)

# ---- raftctl ----
bin_PROGRAMS += raftctl
raftctl_SOURCES = \
	src/ctl/limits.h \
	src/ctl/ctl.h \
	src/ctl/raftctl.c \
	src/ctl/args/command_line.c src/ctl/args/command_line.h \
	src/ctl/args/confirm.c src/ctl/args/confirm.h \
	src/ctl/args/help.c src/ctl/args/help.h \
	src/ctl/args/suggest.c src/ctl/args/suggest.h \
	src/ctl/args/operand.c src/ctl/args/operand.h \
	src/ctl/args/options.c src/ctl/args/options.h \
	src/ctl/args/subcommand.h \
	src/ctl/args/tls_files.c src/ctl/args/tls_files.h \
	src/ctl/args/when.c src/ctl/args/when.h \
	src/ctl/args/zone.c src/ctl/args/zone.h \
	src/ctl/backup/backup.c \
	src/ctl/backup/backup_file.c src/ctl/backup/backup_file.h \
	src/ctl/backup/from.c src/ctl/backup/from.h \
	src/ctl/backup/scheduled.c src/ctl/backup/scheduled.h \
	src/ctl/backup/import.c \
	src/ctl/backup/restore.c \
	src/ctl/backup/restore_hint.c src/ctl/backup/restore_hint.h \
	src/ctl/client/advice.c src/ctl/client/advice.h \
	src/ctl/client/client.c src/ctl/client/client.h \
	src/ctl/client/fields.c src/ctl/client/fields.h \
	src/ctl/client/http.c src/ctl/client/http.h \
	src/ctl/client/token.c src/ctl/client/token.h \
	src/ctl/cluster/info.c \
	src/ctl/cluster/members.c \
	src/ctl/cluster/ready.c \
	src/ctl/cluster/status.c \
	src/ctl/cluster/status_table.c src/ctl/cluster/status_table.h \
	src/ctl/files/apply.c \
	src/ctl/files/export.c \
	src/ctl/files/folder.c src/ctl/files/folder.h \
	src/ctl/files/gitignore.c src/ctl/files/gitignore.h \
	src/ctl/history/compact.c \
	src/ctl/history/history.c \
	src/ctl/history/history_table.c src/ctl/history/history_table.h \
	src/ctl/history/undo_offer.c src/ctl/history/undo_offer.h \
	src/ctl/history/undo.c \
	src/ctl/init/init.c \
	src/ctl/init/init_authority.c src/ctl/init/init_authority.h \
	src/ctl/init/init_draft.c src/ctl/init/init_draft.h \
	src/ctl/init/init_layout.c src/ctl/init/init_layout.h \
	src/ctl/init/init_machines.c src/ctl/init/init_machines.h \
	src/ctl/init/init_steps.c src/ctl/init/init_steps.h \
	src/ctl/init/init_users.c src/ctl/init/init_users.h \
	src/ctl/init/new_token.c \
	src/ctl/io/diff.c src/ctl/io/diff.h \
	src/ctl/io/exit_status.h \
	src/ctl/io/output.c src/ctl/io/output.h \
	src/ctl/io/progress.c src/ctl/io/progress.h \
	src/ctl/io/shell.c src/ctl/io/shell.h \
	src/ctl/io/spool.c src/ctl/io/spool.h \
	src/ctl/io/visible.c src/ctl/io/visible.h \
	src/ctl/jobs/process_tree.c src/ctl/jobs/process_tree.h \
	src/ctl/jobs/job.c src/ctl/jobs/job.h \
	src/ctl/jobs/lock.c \
	src/ctl/jobs/lock_guard.c src/ctl/jobs/lock_guard.h \
	src/ctl/jobs/watch.c \
	src/ctl/keys/difference.c src/ctl/keys/difference.h \
	src/ctl/keys/keys.c \
	src/ctl/keys/large_txn.c src/ctl/keys/large_txn.h \
	src/ctl/keys/listing.c src/ctl/keys/listing.h \
	src/ctl/keys/prefix.c \
	src/ctl/keys/preview.c src/ctl/keys/preview.h \
	src/ctl/keys/ttl.c \
	src/ctl/top/top.c \
	src/ctl/top/top_cells.c src/ctl/top/top_cells.h \
	src/ctl/top/top_grid.c src/ctl/top/top_grid.h \
	src/ctl/top/top_screen.c src/ctl/top/top_screen.h \
	src/ctl/top/top_tables.c src/ctl/top/top_tables.h \
	src/ctl/users/user.c src/ctl/users/user.h \
	src/ctl/users/user_list.c
raftctl_CFLAGS = $(AM_CFLAGS) $(CURL_CFLAGS) $(RAFTD_SRC_CFLAGS)
raftctl_LDADD = libwire.a libbase.a $(CURL_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)
dist_man1_MANS = man/raftctl.1
bashdir = $(datadir)/bash-completion/completions
dist_bash_DATA = scripts/completion/raftctl
zshdir = $(datadir)/zsh/site-functions
dist_zsh_DATA = scripts/completion/_raftctl

# ---- tests ----
include tests/Makefile.inc

# ---- man pages, scripts, other files ----

dist_man_MANS = man/raftd.8 man/raftd-console.7 man/raftd-containers.7 man/raftd-etcd.7 man/raftd-history.7 \
	man/raftd-http.7 man/raftd-metrics.7 man/raftd-operations.7 man/raftd-profiles.7 man/raftd-protocol.7 \
	man/raftd-recipes.7 man/raftd-security.7 man/raftd-upgrading.7
dist_doc_DATA = README LICENSE
dist_pkgdata_DATA = scripts/alerts/raftd.rules.yml scripts/alerts/raftd.dashboard.json

# The walk-throughs of other systems call raftd by these names (raftd-profiles(7)).
profilenames = raftexample raft
profiledir = $(libexecdir)/raftd
walkthroughdir = $(pkgdatadir)/walkthrough
dist_walkthrough_DATA = scripts/walkthrough/Procfile
dist_walkthrough_SCRIPTS = \
	scripts/walkthrough/startn1.sh scripts/walkthrough/startn2.sh scripts/walkthrough/startn3.sh \
	scripts/walkthrough/pump.sh
install-exec-hook:
	$(MKDIR_P) '$(DESTDIR)$(profiledir)'
	for name in $(profilenames); do \
		rm -f '$(DESTDIR)$(profiledir)'/$$name && \
		ln -s '$(bindir)/raftd$(EXEEXT)' '$(DESTDIR)$(profiledir)'/$$name || exit 1; \
	done
uninstall-hook:
	for name in $(profilenames); do rm -f '$(DESTDIR)$(profiledir)'/$$name; done
	-rmdir '$(DESTDIR)$(profiledir)'

EXTRA_DIST += \
	src/README src/STYLE src/api/README src/auth/README src/ctl/README src/etcd/README src/front/README \
	src/raft/README src/server/README src/store/README \
	.clang-format .clang-tidy .shellcheckrc .ci/run \
	scripts/lib.sh scripts/members.sh scripts/quickstart scripts/results.sh \
	scripts/test scripts/one-test.sh scripts/tests-of.sh \
	scripts/alerts/test.yml scripts/check/cppcheck.cfg scripts/check/eslint.json scripts/check/flake8.cfg scripts/fuzz.sh \
	scripts/package.sh scripts/debian scripts/containers \
	scripts/bench/etcd.sh scripts/cluster.sh scripts/crash-loop.sh scripts/check/comments.sh scripts/bench/history.sh scripts/bench/http.sh scripts/bench/install.sh scripts/lint.sh scripts/soak.sh \
	scripts/power-hunt.sh scripts/bench/scale.sh scripts/bench/start.sh scripts/bench/users.sh scripts/valgrind.sh scripts/walkthroughs.sh

# For editors. clangd finds it in build/. A new source file changes the Makefile.
noinst_DATA = compile_commands.json
CLEANFILES += compile_commands.json
EXTRA_DIST += scripts/compile-commands.sh
compile_commands.json: Makefile $(srcdir)/scripts/compile-commands.sh
	$(AM_V_GEN)$(srcdir)/scripts/compile-commands.sh '$(abs_top_srcdir)' $(COMPILE) -I$(top_srcdir)/tests \
		$(CURL_CFLAGS) $(FUSE_CFLAGS) >$@.new && mv $@.new $@

lint:
	$(top_srcdir)/scripts/lint.sh
.PHONY: lint
