# Unit tests of src/base.

base_test_libs = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/base/test_bytes
tests_base_test_bytes_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_checksum
tests_base_test_checksum_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_clock
tests_base_test_clock_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_codec
tests_base_test_codec_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_err
tests_base_test_err_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_eventcount
tests_base_test_eventcount_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_logger
tests_base_test_logger_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_notifier
tests_base_test_notifier_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_sd_notify
tests_base_test_sd_notify_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_prefix_table
tests_base_test_prefix_table_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_text
tests_base_test_text_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_text_file
tests_base_test_text_file_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_thread
tests_base_test_thread_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_timestamp
tests_base_test_timestamp_LDADD = $(base_test_libs)
check_PROGRAMS += tests/base/test_upload_destination
tests_base_test_upload_destination_LDADD = $(base_test_libs)
