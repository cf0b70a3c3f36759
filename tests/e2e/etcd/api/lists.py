"""Lists beside writes, with each page from any member. A watch says what they have to show."""
import concurrent.futures
import random

from cases import PORTS, case, run, same
from client import Gateway, Grpc, below, fresh, puts

KEYS = 400  # enough for a member to remember their count
WRITES = 150


class Scene:
    def __init__(self):
        self.prefix, self.other = fresh(), fresh()
        self.clients = [Grpc(port) for port in PORTS]
        # Long keys with a common beginning are in a tree of their own.
        self.keys = [self.prefix + b"k" * random.choice([0, 0, 0, 500, 1100]) + b"%d" % i for i in range(KEYS)]
        self.began = self.acked = self.clients[0].set(self.other)
        for i in range(0, KEYS, 100):
            self.acked = self.clients[0].txn(success=puts(*self.keys[i:i + 100], value=b"v" * 1000)).revision

    def write(self):
        c, key, kind = random.choice(self.clients), random.choice(self.keys), random.randrange(8)
        if kind == 0:
            return c.delete(key=key).revision
        if kind == 1:
            return c.txn(success=puts(*random.sample(self.keys, 3))).revision
        if kind == 2:
            lease = c.grant(TTL=1000).ID
            c.set(key, lease=lease)
            return c.revoke(ID=lease).revision
        return c.set(key if kind == 3 else self.other, b"w" * 1000)

    def keep_writing(self):
        for _ in range(WRITES):
            self.acked = self.write()

    def read_list(self):
        """Its revision, and its records in the order of keys."""
        acked, descends, limit = self.acked, random.random() < 0.5, random.choice([0, 70, 300])
        request = dict(below(self.prefix), limit=limit, sort_order="DESCEND" if descends else "NONE")
        clients = random.choice([self.clients, self.clients[:1], [Gateway(random.choice(PORTS))]])
        page = random.choice(clients).range(**request)
        revision, count, kvs = page.revision, page.count, page.kvs
        assert revision >= acked, (revision, acked)
        while page.more:
            request.update({"range_end": kvs[-1].key} if descends else {"key": kvs[-1].key + b"\0"})
            page = random.choice(clients).range(revision=revision, **request)
            same(page.count, count - len(kvs))
            kvs += page.kvs
        same(len(kvs), count)
        return revision, kvs[::-1] if descends else kvs

    def stream_list(self):
        acked = self.acked
        merged = random.choice(self.clients).merged_range(**below(self.prefix))
        assert merged.revision >= acked, (merged.revision, acked)
        return merged.revision, merged.kvs

    def events(self):
        last, events = self.clients[0].set(self.keys[0]), []
        with self.clients[-1].watch(start_revision=self.began, **below(self.prefix)) as watch:
            while not events or events[-1].kv.mod_revision < last:
                events += next(watch).events
        return events

    def check(self, lists):
        events, keys = self.events(), {}
        for revision, kvs in sorted(lists, key=lambda one: one[0]):
            while events[0].kv.mod_revision <= revision:
                event = events.pop(0)
                keys[event.kv.key] = None if event.type == "DELETE" else event.kv
            same(kvs, [kv for _, kv in sorted(keys.items()) if kv is not None])


@case()
def a_list_has_the_keys_of_the_revision_in_its_header():
    scene = Scene()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        writer = threads.submit(scene.keep_writing)
        lists = [scene.read_list()]
        while not writer.done():
            lists += [scene.read_list(), scene.stream_list()]
        writer.result()
    scene.check(lists)


if __name__ == "__main__":
    run()
