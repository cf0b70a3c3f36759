# Unit tests of src/wire.

wire_test_libs = libwire.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/wire/test_command
tests_wire_test_command_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_compression
tests_wire_test_compression_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_content
tests_wire_test_content_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_dump
tests_wire_test_dump_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_entry
tests_wire_test_entry_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_frame
tests_wire_test_frame_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_members
tests_wire_test_members_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_message
tests_wire_test_message_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_protobuf
tests_wire_test_protobuf_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_recording
tests_wire_test_recording_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_sizes
tests_wire_test_sizes_LDADD = $(wire_test_libs)
check_PROGRAMS += tests/wire/test_txn
tests_wire_test_txn_LDADD = $(wire_test_libs)
