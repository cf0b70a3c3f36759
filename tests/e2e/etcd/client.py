"""Two clients of etcd's API with the same methods: Grpc and Gateway. Messages are dictionaries with
bytes, integers and the names of enums. The table of fields is independent of the server's."""
import base64
import contextlib
import itertools
import json
import os
import queue

import grpc

from cases import TIMEOUT, connect, plain, same

# NAME[:TYPE][*][=NUMBER]: int without a type, * if repeated, the next number without one.
MESSAGES = {
    "Empty": "",
    "Header": "cluster_id member_id revision raft_term",
    "KeyValue": "key:bytes create_revision mod_revision version value:bytes lease",
    "Range": "key:bytes range_end:bytes limit revision sort_order:NONE|ASCEND|DESCEND "
             "sort_target:KEY|VERSION|CREATE|MOD|VALUE serializable:bool keys_only:bool count_only:bool "
             "min_mod_revision max_mod_revision min_create_revision max_create_revision",
    "Put": "key:bytes value:bytes lease prev_kv:bool ignore_value:bool ignore_lease:bool",
    "Delete": "key:bytes range_end:bytes prev_kv:bool",
    "Compare": "result:EQUAL|GREATER|LESS|NOT_EQUAL target:VERSION|CREATE|MOD|VALUE|LEASE key:bytes version "
               "create_revision mod_revision value:bytes lease range_end:bytes=64",
    "Op": "request_range:Range request_put:Put request_delete_range:Delete request_txn:Txn",
    "Result": "response_range:range response_put:put response_delete_range:delete response_txn:txn",
    "Txn": "compare:Compare* success:Op* failure:Op*",
    "Revision": "revision",
    "Watch": "create_request:Create cancel_request:Cancel progress_request:Empty",
    "Create": "key:bytes range_end:bytes start_revision progress_notify:bool filters:NOPUT|NODELETE* prev_kv:bool "
              "watch_id fragment:bool",
    "Cancel": "watch_id",
    "Event": "type:PUT|DELETE kv:KeyValue prev_kv:KeyValue",
    "Grant": "TTL ID",
    "Lease": "ID keys:bool",
    "Member": "ID name:text peerURLs:text* clientURLs:text* isLearner:bool",
    "Action": "action:GET|ACTIVATE|DEACTIVATE",
    "Alarm": "memberID alarm:NONE|NOSPACE|CORRUPT",
    "Downgrade": "enabled:bool targetVersion:text",
    "Login": "name:text password:text",
    "User": "name:text",
    "UserOptions": "no_password:bool",
    "NewUser": "name:text password:text options:UserOptions hashedPassword:text",
    "Password": "name:text password:text hashedPassword:text",
    "GrantRole": "user:text role:text",
    "RevokeRole": "name:text role:text",
    "NewRole": "name:text",
    "Role": "role:text",
    "Permission": "permType:READ|WRITE|READWRITE key:bytes range_end:bytes",
    "GrantPermission": "name:text perm:Permission",
    "RevokePermission": "role:text key:bytes range_end:bytes",
    "Id": "ID",
    "NewMember": "peerURLs:text* isLearner:bool",
    "MovedMember": "ID peerURLs:text*",
    "Target": "targetID",
    "Lock": "name:bytes lease",
    "Unlock": "key:bytes",
    "Campaign": "name:bytes lease value:bytes",
    "LeaderKey": "name:bytes key:bytes rev lease",
    "Proclaim": "leader:LeaderKey value:bytes",
    "Name": "name:bytes",
}
# The path in gRPC and in the gateway, the request, and the fields of the answer after its header.
METHODS = {
    "range": ("KV/Range", "kv/range", "Range", "kvs:KeyValue* more:bool count"),
    "range_stream": ("KV/RangeStream", None, "Range", ""),
    "put": ("KV/Put", "kv/put", "Put", "prev_kv:KeyValue"),
    "delete": ("KV/DeleteRange", "kv/deleterange", "Delete", "deleted prev_kvs:KeyValue*"),
    "txn": ("KV/Txn", "kv/txn", "Txn", "succeeded:bool responses:Result*"),
    "compact": ("KV/Compact", "kv/compaction", "Revision", ""),
    "watch": ("Watch/Watch", "watch", "Watch",
              "watch_id created:bool canceled:bool compact_revision cancel_reason:text fragment:bool events:Event*=11"),
    "grant": ("Lease/LeaseGrant", "lease/grant", "Grant", "ID TTL"),
    "revoke": ("Lease/LeaseRevoke", "lease/revoke", "Lease", ""),
    "keepalive": ("Lease/LeaseKeepAlive", "lease/keepalive", "Lease", "ID TTL"),
    "timetolive": ("Lease/LeaseTimeToLive", "lease/timetolive", "Lease", "ID TTL grantedTTL keys:bytes*"),
    "leases": ("Lease/LeaseLeases", "lease/leases", "Empty", "leases:Lease*"),
    "members": ("Cluster/MemberList", "cluster/member/list", "Empty", "members:Member*"),
    "status": ("Maintenance/Status", "maintenance/status", "Empty",
               "version:text dbSize leader raftIndex raftTerm raftAppliedIndex errors:text* dbSizeInUse "
               "isLearner:bool storageVersion:text dbSizeQuota downgradeInfo:Downgrade"),
    "alarm": ("Maintenance/Alarm", "maintenance/alarm", "Action", "alarms:Alarm*"),
    "hash": ("Maintenance/Hash", "maintenance/hash", "Empty", "hash:uint32"),
    "hashkv": ("Maintenance/HashKV", "maintenance/hashkv", "Revision", "hash:uint32 compact_revision hash_revision"),
    "snapshot": ("Maintenance/Snapshot", "maintenance/snapshot", "Empty", "remaining_bytes blob:bytes version:text"),
    "authenticate": ("Auth/Authenticate", "auth/authenticate", "Login", "token:text"),
    "auth_enable": ("Auth/AuthEnable", "auth/enable", "Empty", ""),
    "auth_disable": ("Auth/AuthDisable", "auth/disable", "Empty", ""),
    "auth_status": ("Auth/AuthStatus", "auth/status", "Empty", "enabled:bool authRevision"),
    "user_add": ("Auth/UserAdd", "auth/user/add", "NewUser", ""),
    "user_get": ("Auth/UserGet", "auth/user/get", "User", "roles:text*"),
    "user_list": ("Auth/UserList", "auth/user/list", "Empty", "users:text*"),
    "user_delete": ("Auth/UserDelete", "auth/user/delete", "User", ""),
    "user_password": ("Auth/UserChangePassword", "auth/user/changepw", "Password", ""),
    "user_grant": ("Auth/UserGrantRole", "auth/user/grant", "GrantRole", ""),
    "user_revoke": ("Auth/UserRevokeRole", "auth/user/revoke", "RevokeRole", ""),
    "role_add": ("Auth/RoleAdd", "auth/role/add", "NewRole", ""),
    "role_get": ("Auth/RoleGet", "auth/role/get", "Role", "perm:Permission*"),
    "role_list": ("Auth/RoleList", "auth/role/list", "Empty", "roles:text*"),
    "role_delete": ("Auth/RoleDelete", "auth/role/delete", "Role", ""),
    "role_grant": ("Auth/RoleGrantPermission", "auth/role/grant", "GrantPermission", ""),
    "role_revoke": ("Auth/RoleRevokePermission", "auth/role/revoke", "RevokePermission", ""),
    "add": ("Cluster/MemberAdd", "cluster/member/add", "NewMember", "member:Member members:Member*"),
    "update": ("Cluster/MemberUpdate", "cluster/member/update", "MovedMember", "members:Member*"),
    "remove": ("Cluster/MemberRemove", "cluster/member/remove", "Id", "members:Member*"),
    "promote": ("Cluster/MemberPromote", "cluster/member/promote", "Id", "members:Member*"),
    "move": ("Maintenance/MoveLeader", "maintenance/transfer-leadership", "Target", ""),
    "defragment": ("Maintenance/Defragment", "maintenance/defragment", "Empty", ""),
    "health": ("grpc.health.v1.Health/Check", "health", "Empty", ""),
    "lock": ("v3lockpb.Lock/Lock", "lock/lock", "Lock", "key:bytes"),
    "unlock": ("v3lockpb.Lock/Unlock", "lock/unlock", "Unlock", ""),
    "campaign": ("v3electionpb.Election/Campaign", "election/campaign", "Campaign", "leader:LeaderKey"),
    "proclaim": ("v3electionpb.Election/Proclaim", "election/proclaim", "Proclaim", ""),
    "resign": ("v3electionpb.Election/Resign", "election/resign", "Proclaim", ""),
    "leader": ("v3electionpb.Election/Leader", "election/leader", "Name", "kv:KeyValue"),
    "observe": ("v3electionpb.Election/Observe", "election/observe", "Name", "kv:KeyValue"),
}
HTTP_STATUS = {2: 500, 3: 400, 5: 404, 7: 403, 8: 429, 9: 400, 11: 400, 12: 501, 13: 500, 14: 503, 16: 401}
COMPACTED = "mvcc: required revision has been compacted"
FUTURE = "mvcc: required revision is a future revision"
MIB = 1 << 20


def grpc_path(method):
    path = METHODS[method][0]
    return "/" + path if "." in path else "/etcdserverpb." + path


def parse_fields(text):
    """(name, number, type, repeated) by name and by number."""
    fields = {}
    for position, word in enumerate(text.split(), 1):
        word, _, number = word.partition("=")
        name, _, kind = word.rstrip("*").partition(":")
        number = int(number or position)
        fields[name] = fields[number] = name, number, kind or "int", word.endswith("*")
    return fields


FIELDS = {name: parse_fields(text) for name, text in MESSAGES.items()}
FIELDS.update({name: parse_fields("header:Header " + method[3]) for name, method in METHODS.items()})
FIELDS["range_stream"] = parse_fields("range_response:range")  # it has no header of its own


class Message(dict):
    def __getattr__(self, name):
        return self.get(name)

    @property
    def revision(self):
        return self.get("header", self).get("revision")

    @property
    def body(self):
        return {name: value for name, value in self.items() if name != "header"}


def varint(number):
    number %= 1 << 64
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def take_varint(data, at):
    number = 0
    for i in range(10):
        number |= (data[at + i] & 127) << 7 * i
        if data[at + i] < 128:
            break
    return number - (number >> 63 << 64), at + i + 1


def encode(kind, message):
    """Bytes in the place of any value are sent as they are."""
    if isinstance(message, (bytes, str)):
        return message if isinstance(message, bytes) else message.encode()
    out = b""
    for name, values in message.items():
        _, number, inner, repeated = FIELDS[kind][name]
        for value in values if repeated else [values]:
            if "|" in inner and isinstance(value, str):
                value = inner.split("|").index(value)
            if isinstance(value, int):
                out += varint(number << 3) + varint(value)
            else:
                value = encode(inner, value)
                out += varint(number << 3 | 2) + varint(len(value)) + value
    return out


def decode(kind, data):
    if kind not in FIELDS:
        return kind.split("|")[data] if "|" in kind else data.decode() if kind == "text" else data
    message, at = Message(), 0
    while at < len(data):
        tag, at = take_varint(data, at)
        value, at = take_varint(data, at)
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        name, _, inner, repeated = FIELDS[kind][tag >> 3]
        if repeated:
            message.setdefault(name, []).append(decode(inner, value))
        else:
            message[name] = decode(inner, value)
    same(at, len(data))
    return message


def to_json(message):
    return json.dumps(message, default=lambda data: base64.b64encode(data).decode()).encode()


def from_json(kind, value):
    if kind not in FIELDS:
        same(type(value), {"bool": bool, "uint32": int}.get(kind, str))
        return int(value) if kind == "int" else base64.b64decode(value, validate=True) if kind == "bytes" else value
    message = Message()
    for name, item in value.items():
        _, _, inner, repeated = FIELDS[kind][name]
        same(isinstance(item, list), repeated)
        message[name] = [from_json(inner, one) for one in item] if repeated else from_json(inner, item)
    return message


class Failure(Exception):
    """Its arguments are the status of gRPC and the text."""


def failure(function, *arguments, **fields):
    try:
        answer = function(*arguments, **fields)
    except Failure as error:
        return error.args
    raise AssertionError(f"no error, but {answer!r:.600}")


def fails(code, text, function, *arguments, **fields):
    same(failure(function, *arguments, **fields), (code, "etcdserver: " + text))


def below(prefix):
    return {"key": prefix, "range_end": prefix[:-1] + bytes([prefix[-1] + 1])}


def puts(*keys, value=b""):
    return [{"request_put": {"key": key, "value": value}} for key in keys]


def fresh(numbers=itertools.count()):
    """A prefix that no case has used."""
    return b"%d-%d/" % (os.getpid(), next(numbers))


class Stream:
    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def __iter__(self):
        return self

    def events(self, count):
        events = []
        while len(events) < count:
            answer = next(self)
            assert answer.events and answer.revision >= answer.events[-1].kv.mod_revision, answer
            events += answer.events
        same(len(events), count)
        return events


class Client:
    def __getattr__(self, method):
        return lambda **request: self.call(method, request)

    def set(self, key, value=b"", **more):
        return self.put(key=key, value=value, **more).revision

    def get(self, key, **more):
        return self.range(key=key, **more).get("kvs", [None])[0]

    def keepalive(self, **request):
        with self.stream("keepalive", request) as stream:
            return next(stream)

    def watch(self, **request):
        stream = self.stream("watch", {"create_request": request})
        same(next(stream).body, {"created": True})
        return stream


@contextlib.contextmanager
def grpc_errors():
    try:
        yield
    except grpc.RpcError as error:
        raise Failure(error.code().value[0], error.details()) from None


class GrpcStream(Stream):
    def __init__(self, client, method):
        self.method, self.requests = method, queue.Queue()
        self.answers = client.channel.stream_stream(grpc_path(method))(
            iter(self.requests.get, None), timeout=2 * TIMEOUT, metadata=client.metadata)

    def send(self, **request):
        self.requests.put(encode(METHODS[self.method][2], request))

    def ask(self, **request):
        self.send(**request)
        return next(self)

    def __next__(self):
        with grpc_errors():
            return decode(self.method, next(self.answers))

    def end_requests(self):
        self.requests.put(None)

    def close(self):
        self.answers.cancel()
        self.end_requests()


class Grpc(Client):
    """One connection. Its windows do not grow, so a stream that is not read soon blocks."""

    def __init__(self, port, **metadata):
        self.metadata = list(metadata.items())
        self.channel = grpc.insecure_channel(f"127.0.0.1:{port}", [
            ("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0),
            ("grpc.http2.bdp_probe", 0), ("grpc.initial_reconnect_backoff_ms", 100),
            ("grpc.max_reconnect_backoff_ms", 100)])

    def raw(self, path, data, **options):
        with grpc_errors():
            return self.channel.unary_unary(path)(data, timeout=TIMEOUT, metadata=self.metadata, **options)

    def call(self, method, request):
        return decode(method, self.raw(grpc_path(method), encode(METHODS[method][2], request)))

    def hasty(self, method, **request):
        """For a client that prefers another member to a long wait."""
        with grpc_errors():
            send = self.channel.unary_unary(grpc_path(method))
            return decode(method, send(encode(METHODS[method][2], request), timeout=1, metadata=self.metadata))

    def merged_range(self, **request):
        """Calls RangeStream, checks the fields of each chunk, and merges the chunks."""
        with self.stream("range_stream", request) as stream:
            stream.end_requests()
            *earlier, last = [message.range_response for message in stream]
        same([list(chunk) for chunk in earlier], [["kvs"]] * len(earlier))
        assert last.header.cluster_id and last.revision, last.header
        if earlier:
            last["kvs"] = [kv for chunk in earlier + [last] for kv in chunk["kvs"]]
        return last

    def stream(self, method, request=None):
        stream = GrpcStream(self, method)
        if request is not None:
            stream.send(**request)
        return stream


def gateway_failure(status, body):
    error = json.loads(body)
    same((status, error["error"]), (HTTP_STATUS[error["code"]], error["message"]))
    return Failure(error["code"], error["message"])


class GatewayStream(Stream):
    def __init__(self, client, method, request):
        self.method, self.connection = method, connect(client.port)
        self.connection.request("POST", "/v3/" + METHODS[method][1], to_json(request), client.headers)
        self.lines = self.connection.getresponse()

    def __next__(self):
        if self.lines.status != 200:
            raise gateway_failure(self.lines.status, self.lines.read())
        line = json.loads(next(self.lines))
        if "error" in line:
            same(line["error"]["http_code"], HTTP_STATUS[line["error"]["grpc_code"]])
            raise Failure(line["error"]["grpc_code"], line["error"]["message"])
        return from_json(self.method, line["result"])

    def close(self):
        self.lines.close()
        self.connection.close()


class Gateway(Client):
    def __init__(self, port, token=None):
        self.port, self.headers = port, {"Authorization": token} if token else {}

    def raw(self, path, body):
        answer = plain(self.port, "POST", path, body, self.headers)
        if answer.status != 200:
            raise gateway_failure(answer.status, answer.body)
        return json.loads(answer.body)

    def call(self, method, request):
        return from_json(method, self.raw("/v3/" + METHODS[method][1], to_json(request)))

    def stream(self, method, request):
        return GatewayStream(self, method, request)
