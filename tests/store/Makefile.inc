# Unit tests of src/store.

# crash_disk.c takes the place of functions of libc, so only the tests that name it get it.
check_LIBRARIES += tests/store/libsupport.a
tests_store_libsupport_a_SOURCES = \
	tests/store/history.c tests/store/history.h \
	tests/store/corrupt.c tests/store/corrupt.h \
	tests/store/queue_check.c tests/store/queue_check.h \
	tests/store/store_test.c tests/store/store_test.h
store_test_libs = tests/store/libsupport.a libstore.a libwire.a libbase.a \
	$(LMDB_LIBS) $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
# Verifies the update queue after each commit (queue_check.h).
check_queue = -Wl,--wrap=kv_store_open,--wrap=kv_store_commit

check_PROGRAMS += tests/store/test_backup_retention
tests_store_test_backup_retention_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_cost
tests_store_test_cost_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_crash
tests_store_test_crash_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_datadir
tests_store_test_datadir_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_dump
tests_store_test_dump_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_dump_pace
tests_store_test_dump_pace_LDADD = $(store_test_libs)
tests_store_test_dump_pace_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kv_store_steps,--wrap=clock_now_ms,--wrap=nanosleep
check_PROGRAMS += tests/store/test_env
tests_store_test_env_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_faults
tests_store_test_faults_LDADD = $(store_test_libs) -ldl
check_PROGRAMS += tests/store/test_full_disk
tests_store_test_full_disk_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_erasure
tests_store_test_erasure_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_history
tests_store_test_history_SOURCES = tests/store/test_history.c tests/store/crash_disk.c tests/store/crash_disk.h
tests_store_test_history_LDADD = $(store_test_libs) -ldl
check_PROGRAMS += tests/store/test_mapped_file
tests_store_test_mapped_file_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_page_check
tests_store_test_page_check_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_pages
tests_store_test_pages_LDADD = $(store_test_libs)
tests_store_test_pages_LDFLAGS = $(AM_LDFLAGS) $(check_queue)
check_PROGRAMS += tests/store/test_queue
tests_store_test_queue_LDADD = $(store_test_libs)
tests_store_test_queue_LDFLAGS = $(AM_LDFLAGS) $(check_queue) -Wl,--wrap=queue_presence
check_PROGRAMS += tests/store/test_salvage
tests_store_test_salvage_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_undo
tests_store_test_undo_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_integrity
tests_store_test_integrity_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_key_table
tests_store_test_key_table_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_kv_command
tests_store_test_kv_command_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_auth
tests_store_test_auth_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_kv_leases
tests_store_test_kv_leases_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_kv_recent
tests_store_test_kv_recent_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_kv_store
tests_store_test_kv_store_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_library
tests_store_test_library_LDADD = $(store_test_libs) -ldl
check_PROGRAMS += tests/store/test_log_journal
tests_store_test_log_journal_LDADD = $(store_test_libs) -ldl
check_PROGRAMS += tests/store/test_hidden_data
tests_store_test_hidden_data_LDADD = $(store_test_libs)

check_PROGRAMS += tests/store/test_log_rows
tests_store_test_log_rows_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_log_store
tests_store_test_log_store_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_long_keys
tests_store_test_long_keys_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_power
tests_store_test_power_SOURCES = tests/store/test_power.c tests/store/crash_disk.c tests/store/crash_disk.h
tests_store_test_power_LDADD = $(store_test_libs) -ldl
check_PROGRAMS += tests/store/test_range
tests_store_test_range_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_restore
tests_store_test_restore_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_space
tests_store_test_space_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_spill
tests_store_test_spill_SOURCES = tests/store/test_spill.c tests/store/crash_disk.c tests/store/crash_disk.h
tests_store_test_spill_LDADD = $(store_test_libs) -ldl
check_PROGRAMS += tests/store/test_split
tests_store_test_split_LDADD = $(store_test_libs)
tests_store_test_split_LDFLAGS = $(AM_LDFLAGS) $(check_queue)
check_PROGRAMS += tests/store/test_values
tests_store_test_values_LDADD = $(store_test_libs)
check_PROGRAMS += tests/store/test_verify
tests_store_test_verify_LDADD = $(store_test_libs)
