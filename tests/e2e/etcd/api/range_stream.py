"""RangeStream through a follower. tests/etcd/test_list.c covers slow clients and late errors."""
import re

from cases import case, follower, plain, run, same, until
from client import COMPACTED, FUTURE, Grpc, below, fails, failure, fresh, puts

PORT, PREFIX = follower(), fresh()
KEYS = [PREFIX + b"%02d" % i for i in range(12)]
c = Grpc(PORT)
FILLED = c.txn(success=puts(*KEYS, value=b"v" * 100000)).revision  # three keys fill a chunk


@case()
def merged_chunks_equal_the_response_to_range():
    longest = fresh().ljust(4096, b"k")
    c.txn(success=puts(KEYS[0] + b"\0", longest))
    c.delete(key=KEYS[5])
    for keys in [below(PREFIX), below(fresh()), dict(key=KEYS[0]), dict(key=KEYS[5]), dict(key=longest),
                 dict(key=b"\0"), dict(key=KEYS[7], range_end=KEYS[2])]:
        for options in [{}, dict(revision=FILLED), dict(keys_only=True), dict(count_only=True, limit=1),
                        dict(serializable=True), dict(sort_order="ASCEND"),
                        *[dict(limit=limit, revision=FILLED) for limit in (-1, 1, 3, 4, 12, 13)]]:
            same(c.merged_range(**keys, **options).body, c.range(**keys, **options).body)


@case()
def errors_are_those_of_etcd():
    fails(3, "key is not provided", c.merged_range)
    fails(3, "invalid sort option", c.merged_range, key=b"k", sort_order=9)
    fails(11, FUTURE, c.merged_range, key=b"k", revision=1 << 60)
    for options, text in [(dict(sort_order="DESCEND"), "custom sort orders"),
                          (dict(sort_order="ASCEND", sort_target="MOD"), "custom sort orders"),
                          (dict(max_create_revision=1), "revision filters")]:
        same(failure(c.merged_range, **below(PREFIX), **options), (12, "RangeStream does not support " + text))
    c.compact(revision=c.set(KEYS[0]))
    fails(11, COMPACTED, c.merged_range, **below(PREFIX), revision=FILLED)


@case()
def a_stream_is_counted():
    c.merged_range(**below(PREFIX))
    line = rb'grpc_server_handled_total{grpc_code="OK",grpc_method="RangeStream",.*"server_stream"} [1-9]'
    until(lambda: re.search(line, plain(PORT, "GET", "/metrics").body))


run()
