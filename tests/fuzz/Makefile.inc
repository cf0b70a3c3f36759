# The fuzz targets. Without --enable-fuzzers each one runs over its committed corpus; with it, it is
# a libFuzzer program (scripts/soak/fuzz.sh).

FUZZ_TARGETS =
if FUZZERS
noinst_PROGRAMS += $(FUZZ_TARGETS)
FUZZ_MAIN =
fuzz_runner = $(FUZZ_LDFLAGS)
else
check_PROGRAMS += $(FUZZ_TARGETS)
FUZZ_MAIN = tests/fuzz/run_corpus.c
fuzz_runner = tests/fuzz/librunner.a
check_LIBRARIES += tests/fuzz/librunner.a
tests_fuzz_librunner_a_SOURCES = tests/fuzz/run_corpus.c
endif
fuzz_libs = $(fuzz_runner) libnet.a libwire.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)
EXTRA_DIST += tests/fuzz/choices.h tests/fuzz/expansion.h tests/fuzz/fuzz.h tests/fuzz/others.h \
	tests/fuzz/scratch.h tests/fuzz/corpus

FUZZ_TARGETS += tests/fuzz/fuzz_auth
tests_fuzz_fuzz_auth_LDADD = libstore.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_command
tests_fuzz_fuzz_command_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_core
tests_fuzz_fuzz_core_LDADD = libraft.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_datadir
tests_fuzz_fuzz_datadir_LDADD = libstore.a $(fuzz_libs) $(LMDB_LIBS)
FUZZ_TARGETS += tests/fuzz/fuzz_dump
tests_fuzz_fuzz_dump_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_dump_way
tests_fuzz_fuzz_dump_way_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_etcd_codec
tests_fuzz_fuzz_etcd_codec_LDADD = libetcd.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_frame
tests_fuzz_fuzz_frame_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_head
tests_fuzz_fuzz_head_LDADD = libfront.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_http_call
tests_fuzz_fuzz_http_call_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_http_parse
tests_fuzz_fuzz_http_parse_LDADD = libapi.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_import
tests_fuzz_fuzz_import_LDADD = libetcd_files.a libstore.a $(fuzz_libs) $(LMDB_LIBS)
FUZZ_TARGETS += tests/fuzz/fuzz_linear
tests_fuzz_fuzz_linear_SOURCES = tests/fuzz/fuzz_linear.c tests/linear.c
tests_fuzz_fuzz_linear_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_members
tests_fuzz_fuzz_members_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_message
tests_fuzz_fuzz_message_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_options
tests_fuzz_fuzz_options_SOURCES = tests/fuzz/fuzz_options.c src/cmd/options/options.c src/cmd/options/options_complete.c \
	src/cmd/options/options_guess.c src/cmd/options/options_quotas.c \
	src/cmd/options/options_help.c src/cmd/options/options_table.c
tests_fuzz_fuzz_options_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_pairs
tests_fuzz_fuzz_pairs_LDADD = $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_recording
tests_fuzz_fuzz_recording_LDADD = libraft.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_users
tests_fuzz_fuzz_users_LDADD = libauth.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_wal
tests_fuzz_fuzz_wal_LDADD = libetcd_files.a libstore.a $(fuzz_libs) $(LMDB_LIBS)

# These are slow, and compile a runner of their own that varies fewer bytes of each input.
FUZZ_TARGETS += tests/fuzz/fuzz_deliver
tests_fuzz_fuzz_deliver_SOURCES = tests/fuzz/fuzz_deliver.c tests/fuzz/fake_disk.c tests/fuzz/fake_disk.h \
	src/store/kv/auth_mirror.c $(FUZZ_MAIN)
tests_fuzz_fuzz_deliver_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=8
tests_fuzz_fuzz_deliver_LDADD = libserver.a libraft.a $(fuzz_libs)
FUZZ_TARGETS += tests/fuzz/fuzz_etcd
tests_fuzz_fuzz_etcd_SOURCES = tests/fuzz/fuzz_etcd.c src/cmd/apis.c $(FUZZ_MAIN)
tests_fuzz_fuzz_etcd_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=8
tests_fuzz_fuzz_etcd_LDADD = $(fuzz_runner) $(raftd_LDADD)
# The server itself, with a map in memory: it needs a millisecond an input.
FUZZ_TARGETS += tests/fuzz/fuzz_http
tests_fuzz_fuzz_http_SOURCES = tests/fuzz/fuzz_http.c src/cmd/apis.c \
	tests/api/fake_service.c tests/api/fake_auth.c tests/api/fake_history.c tests/api/fake_survey.c \
	src/server/service/condition.c \
	src/server/service/service_json.c $(FUZZ_MAIN)
tests_fuzz_fuzz_http_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=1
tests_fuzz_fuzz_http_LDADD = $(api_layers) $(fuzz_libs) $(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(CRYPT_LIBS) $(YAML_LIBS)
FUZZ_TARGETS += tests/fuzz/fuzz_journal
tests_fuzz_fuzz_journal_SOURCES = tests/fuzz/fuzz_journal.c src/store/log/log_journal.c $(FUZZ_MAIN)
tests_fuzz_fuzz_journal_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=32 -DJOURNAL_HALF_SIZE=65536u -DJOURNAL_RECORD_MAX=32768u
tests_fuzz_fuzz_journal_LDADD = libstore.a $(fuzz_libs) $(LMDB_LIBS)
