# Unit tests of src/ctl. All that needs a server is in tests/e2e/ctl.

check_PROGRAMS += tests/ctl/test_advice
tests_ctl_test_advice_SOURCES = tests/ctl/test_advice.c src/ctl/client/advice.c src/ctl/io/shell.c
tests_ctl_test_advice_LDADD = $(base_test_libs)
check_PROGRAMS += tests/ctl/test_archive
tests_ctl_test_archive_SOURCES = tests/ctl/test_archive.c src/ctl/archive/change_writer.c src/ctl/archive/retention.c \
	src/ctl/archive/retry.c src/ctl/archive/upload_queue.c src/ctl/archive/upload_record.c \
	src/ctl/archive_files/archive_name.c src/ctl/archive_files/catalogue.c src/ctl/archive_files/change_file.c \
	src/ctl/rebuild/moment.c src/ctl/rebuild/moment_window.c
tests_ctl_test_archive_LDADD = libstore.a $(wire_test_libs)
check_PROGRAMS += tests/ctl/test_archive_times
tests_ctl_test_archive_times_SOURCES = tests/ctl/test_archive_times.c src/ctl/archive/change_writer.c \
	src/ctl/archive_files/archive_name.c src/ctl/archive_files/catalogue.c src/ctl/archive_files/change_file.c \
	src/ctl/archive_files/change_line.c src/ctl/io/output.c src/ctl/io/progress.c src/ctl/io/spool.c \
	src/ctl/io/visible.c src/ctl/rebuild/change_walk.c src/ctl/rebuild/moment.c src/ctl/rebuild/moment_time.c \
	src/ctl/rebuild/moment_window.c
tests_ctl_test_archive_times_LDADD = libstore.a $(wire_test_libs)
check_PROGRAMS += tests/ctl/test_diff
tests_ctl_test_diff_SOURCES = tests/ctl/test_diff.c src/ctl/io/diff.c src/ctl/io/visible.c
tests_ctl_test_diff_LDADD = $(base_test_libs)
check_PROGRAMS += tests/ctl/test_mask
tests_ctl_test_mask_SOURCES = tests/ctl/test_mask.c src/ctl/key_sets/mask.c src/ctl/key_sets/sensitive.c
tests_ctl_test_mask_LDADD = $(base_test_libs) $(JANSSON_LIBS) $(PCRE2_LIBS)
EXTRA_DIST += tests/ctl/masks.json
check_PROGRAMS += tests/ctl/test_mesh
tests_ctl_test_mesh_SOURCES = tests/ctl/test_mesh.c src/ctl/cluster/mesh.c
tests_ctl_test_mesh_LDADD = $(base_test_libs)
check_PROGRAMS += tests/ctl/test_status_advice
tests_ctl_test_status_advice_SOURCES = tests/ctl/test_status_advice.c src/ctl/client/fields.c \
	src/ctl/cluster/status_advice.c src/ctl/io/shell.c
tests_ctl_test_status_advice_LDADD = $(base_test_libs) $(JANSSON_LIBS)
check_PROGRAMS += tests/ctl/test_syntax
tests_ctl_test_syntax_SOURCES = tests/ctl/test_syntax.c src/ctl/args/consent.c src/ctl/args/problem.c \
	src/ctl/io/output.c src/ctl/key_sets/syntax.c
tests_ctl_test_syntax_LDADD = $(wire_test_libs) $(JANSSON_LIBS) $(YAML_LIBS)
check_PROGRAMS += tests/ctl/test_top
tests_ctl_test_top_SOURCES = tests/ctl/test_top.c src/ctl/client/fields.c src/ctl/top/top_cells.c src/ctl/io/grid.c \
	src/ctl/top/top_tables.c src/ctl/io/output.c src/ctl/io/visible.c
tests_ctl_test_top_LDADD = $(base_test_libs) $(JANSSON_LIBS)
check_PROGRAMS += tests/ctl/test_when
tests_ctl_test_when_SOURCES = tests/ctl/test_when.c src/ctl/args/when.c src/ctl/args/zone.c
tests_ctl_test_when_LDADD = $(base_test_libs)
check_PROGRAMS += tests/ctl/test_trailer
tests_ctl_test_trailer_SOURCES = tests/ctl/test_trailer.c src/ctl/backup/trailer.c
tests_ctl_test_trailer_LDADD = $(wire_test_libs)
