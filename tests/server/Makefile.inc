# Unit tests of src/server.

check_LIBRARIES += tests/server/libsupport.a
tests_server_libsupport_a_SOURCES = \
	tests/server/node_test.c tests/server/node_test.h \
	tests/server/server_test.c tests/server/server_test.h tests/server/tail_bytes.h
server_test_libs = tests/server/libsupport.a tests/store/libsupport.a \
	libserver.a libetcd_files.a libstore.a libnet.a libwire.a libraft.a libbase.a \
	$(LMDB_LIBS) $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/server/test_archives
tests_server_test_archives_LDADD = $(server_test_libs)

check_PROGRAMS += tests/server/test_backup_uploader
tests_server_test_backup_uploader_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_audit_changes
tests_server_test_audit_changes_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_availability
tests_server_test_availability_LDADD = libserver.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
check_PROGRAMS += tests/server/test_byzantine_peer
tests_server_test_byzantine_peer_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_calls
tests_server_test_calls_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_node_users
tests_server_test_node_users_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_format_upgrade
tests_server_test_format_upgrade_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_quotas
tests_server_test_quotas_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_reconfig
tests_server_test_reconfig_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_rejoin
tests_server_test_rejoin_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_commit_pace
tests_server_test_commit_pace_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_commit_policy
tests_server_test_commit_policy_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_countdowns
tests_server_test_countdowns_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_retention
tests_server_test_retention_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_timeline
tests_server_test_timeline_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_deliver
tests_server_test_deliver_LDADD = $(server_test_libs)
tests_server_test_deliver_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=terms_reserve
check_PROGRAMS += tests/server/test_split_brain
tests_server_test_split_brain_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_integrity
tests_server_test_integrity_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_store_pages
tests_server_test_store_pages_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_liveness
tests_server_test_liveness_SOURCES = tests/server/test_liveness.c \
	tests/server/liveness_requests.c tests/server/liveness_requests.h
tests_server_test_liveness_LDADD = $(server_test_libs)
tests_server_test_liveness_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=audit_entry,--wrap=kv_cost_complete
check_PROGRAMS += tests/server/test_long_entry
tests_server_test_long_entry_LDADD = $(server_test_libs)
tests_server_test_long_entry_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=entry_pieces_decode_append,--wrap=raft_long_write
check_PROGRAMS += tests/server/test_member_directory
tests_server_test_member_directory_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_node
tests_server_test_node_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_node_members
tests_server_test_node_members_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_threads
tests_server_test_threads_LDADD = $(server_test_libs)
tests_server_test_threads_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pthread_create,--wrap=eventfd
check_PROGRAMS += tests/server/test_power_member
tests_server_test_power_member_SOURCES = tests/server/test_power_member.c \
	tests/store/crash_disk.c tests/store/crash_disk.h
tests_server_test_power_member_LDADD = $(server_test_libs) -ldl
check_PROGRAMS += tests/server/test_power_restore
tests_server_test_power_restore_SOURCES = tests/server/test_power_restore.c \
	src/cmd/offline/etcd_file.c src/cmd/offline/progress.c src/cmd/offline/new_cluster.c src/cmd/offline/restore.c src/cmd/subcommand.c \
	tests/store/crash_disk.c tests/store/crash_disk.h
tests_server_test_power_restore_LDADD = $(server_test_libs) -ldl
check_PROGRAMS += tests/server/test_recorder
tests_server_test_recorder_LDADD = $(server_test_libs) -ldl
check_PROGRAMS += tests/server/test_request
tests_server_test_request_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_request_times
tests_server_test_request_times_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_snapshot_transfer
tests_server_test_snapshot_transfer_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_snapshotter
tests_server_test_snapshotter_LDADD = $(server_test_libs) -ldl
check_PROGRAMS += tests/server/test_surveys
tests_server_test_surveys_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_tail
tests_server_test_tail_LDADD = $(server_test_libs)
check_PROGRAMS += tests/server/test_tasks
tests_server_test_tasks_LDADD = $(server_test_libs)
tests_server_test_tasks_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kv_store_apply_for
check_PROGRAMS += tests/server/test_uploads
tests_server_test_uploads_LDADD = $(CHECK_LIBS)
