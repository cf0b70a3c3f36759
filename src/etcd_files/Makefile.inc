noinst_LIBRARIES += libetcd_files.a
libetcd_files_a_SOURCES = \
	src/etcd_files/bbolt.c \
	src/etcd_files/bbolt.h \
	src/etcd_files/bbolt_format.h \
	src/etcd_files/bbolt_writer.c \
	src/etcd_files/bbolt_writer.h \
	src/etcd_files/buckets.c \
	src/etcd_files/buckets.h \
	src/etcd_files/etcd_dir.c \
	src/etcd_files/etcd_dir.h \
	src/etcd_files/etcd_membership.c \
	src/etcd_files/etcd_membership.h \
	src/etcd_files/export.c \
	src/etcd_files/export.h \
	src/etcd_files/export_auth.c \
	src/etcd_files/export_auth.h \
	src/etcd_files/export_pairs.c \
	src/etcd_files/export_pairs.h \
	src/etcd_files/fields.h \
	src/etcd_files/import.c \
	src/etcd_files/import.h \
	src/etcd_files/import_auth.c \
	src/etcd_files/import_auth.h \
	src/etcd_files/import_history.c \
	src/etcd_files/import_history.h \
	src/etcd_files/limits.h \
	src/etcd_files/redo.c \
	src/etcd_files/redo.h \
	src/etcd_files/redo_auth.c \
	src/etcd_files/redo_auth.h \
	src/etcd_files/redo_table.c \
	src/etcd_files/redo_table.h \
	src/etcd_files/sorter.c \
	src/etcd_files/sorter.h \
	src/etcd_files/wal.c \
	src/etcd_files/wal.h
libetcd_files_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
EXTRA_DIST += src/etcd_files/README
