/* corrupt_store -- corrupts the files of a stopped member, as a failing disk or a fault of raftd
 * would.
 *
 *     corrupt_store bit STORE KEY BIT       inverts one bit of the record of KEY
 *     corrupt_store user STORE NAME BIT     the same for a user
 *     corrupt_store value STORE KEY VALUE   writes another value with a correct hash, as a fault of
 *                                       raftd could
 *     corrupt_store sum STORE               changes the hash of the whole store
 *     corrupt_store branches FILE           makes each branch page refer to one child twice
 *     corrupt_store flip FILE ONE_IN SEED   inverts random bits of the file, and prints how many */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../store/corrupt.h"
#include "store/kv/kv_store.h"
#include "store/kv/limits.h"

static int said(int rc)
{
    if (rc != 0)
        fprintf(stderr, "corrupt_store: error %d\n", rc);
    return rc == 0 ? 0 : 1;
}

/* Moves all records into the table of keys, where corrupt.c looks for them. */
static int merge_queue(const char *path)
{
    struct kv_store *kv = NULL;
    struct why why = {};
    enum err err = kv_store_open(path, KV_NO_QUOTA, 2, &kv, &why);

    for (unsigned i = 0; i < 10000 && err == 0 && kv_queue_can_shrink(kv); i++)
        err = kv_store_commit(kv);
    kv_store_close(kv);
    return said(err);
}

int main(int argc, char **argv)
{
    long flipped = 0;

    if (argc == 5 && strcmp(argv[1], "bit") == 0)
        return merge_queue(argv[2]) || said(corrupt_record(argv[2], argv[3], strtoul(argv[4], NULL, 10)));
    if (argc == 5 && strcmp(argv[1], "user") == 0)
        return said(corrupt_user_record(argv[2], argv[3], strtoul(argv[4], NULL, 10)));
    if (argc == 5 && strcmp(argv[1], "value") == 0)
        return merge_queue(argv[2]) || said(corrupt_value(argv[2], argv[3], argv[4], strlen(argv[4])));
    if (argc == 3 && strcmp(argv[1], "sum") == 0)
        return said(corrupt_sum(argv[2], 1));
    if (argc == 3 && strcmp(argv[1], "branches") == 0)
        return corrupt_branches(argv[2]) > 0 ? 0 : 1;
    if (argc != 5 || strcmp(argv[1], "flip") != 0) {
        fprintf(stderr, "usage: corrupt_store bit STORE KEY BIT | value STORE KEY VALUE | sum STORE | branches FILE | "
                        "flip FILE ONE_IN SEED\n");
        return 64;
    }
    flipped = corrupt_file(argv[2], strtoull(argv[3], NULL, 10), strtoull(argv[4], NULL, 10));
    if (flipped >= 0)
        printf("%ld\n", flipped);
    return flipped >= 0 ? 0 : 1;
}
