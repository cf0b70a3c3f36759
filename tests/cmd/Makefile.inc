# Unit tests of src/cmd.

check_PROGRAMS += tests/cmd/test_options
tests_cmd_test_options_SOURCES = tests/cmd/test_options.c src/cmd/options/options.c src/cmd/options/options_complete.c \
	src/cmd/options/options_guess.c src/cmd/options/options_quotas.c \
	src/cmd/options/options_help.c src/cmd/options/options_table.c src/cmd/options/env_file.c \
	src/cmd/as_etcd/flag_names.c src/cmd/as_etcd/flags_table.c
tests_cmd_test_options_LDADD = libwire.a libraft.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CHECK_LIBS)
check_PROGRAMS += tests/cmd/test_takeover_rules
tests_cmd_test_takeover_rules_SOURCES = tests/cmd/test_takeover_rules.c src/cmd/as_etcd/takeover_rules.c
tests_cmd_test_takeover_rules_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
check_PROGRAMS += tests/cmd/test_start_plan
tests_cmd_test_start_plan_SOURCES = tests/cmd/test_start_plan.c src/cmd/start/plan.c
tests_cmd_test_start_plan_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
