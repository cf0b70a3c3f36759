/* crash_disk.h -- simulates what a power cut may leave of a directory tree. In a program that links
 * this, calls of open, pwrite, writev, write, fsync, fdatasync, rename, unlink, mkdir and rmdir are
 * executed and recorded.
 *
 * A crash state has everything that was flushed. Of the rest it has, for each file, a random choice
 * of 512-byte sectors, each as of any unflushed write; and for each directory its changes up to a
 * random one, because file systems keep their order. A rename is complete or absent. LMDB never
 * writes beyond the end of its file without filling the gap, and a file system may record a new
 * length before the data: so each file has its latest length, and missing data is zeros.
 *
 * One recording at a time, by one thread. lock.mdb is ignored, because LMDB makes it again. */
#ifndef STORE_CRASH_DISK_H
#define STORE_CRASH_DISK_H

/* How many states a test should examine: RAFTD_CRASH_STATES=N. SEED=N chooses other states. */
unsigned crash_disk_states(void);
/* Makes temp_make use a file system in memory, if there is one: thousands of states are written,
 * and none must survive a real power cut. */
void crash_disk_in_memory(void);

/* Starts recording. Everything in `root` counts as flushed. `look` is called at each moment when
 * the power could fail, between any two operations on the disk; nothing is recorded during the
 * call. */
void crash_disk_record(const char *root, void (*look)(void));
void crash_disk_stop(void);
/* Simulates a disk that reports a flush as done, but delays it until much is waiting. */
void crash_disk_lies(bool lies);
/* Makes a possible state of `root` at `path`; replaces what is there. */
void crash_disk_make(const char *path);

#endif
