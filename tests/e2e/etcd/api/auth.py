"""What a comparison with etcd cannot show of the service Auth. auth.sh has enabled it."""
import concurrent.futures
import itertools

from cases import PORTS, STATUS_HEADERS, case, follower, followers, frozen, leader, plain, run, same
from client import Gateway, Grpc, below, fails, fresh

ROOT_TOKEN = Grpc(leader()).authenticate(name="root", password="confidential-2").token
STATUS_HEADERS["Authorization"] = "Bearer " + ROOT_TOKEN
DENIED = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"


def root(port=None):
    return Grpc(port or leader(), token=ROOT_TOKEN)


def new_user(prefix, password="confidential-3", numbers=itertools.count()):
    """It has a role of its name, which may read and write that prefix. Returns its name and a token."""
    name, admin = f"user{next(numbers)}", root(follower())
    admin.user_add(name=name, password=password)
    admin.role_add(name=name)
    admin.role_grant(name=name, perm=dict(below(prefix), permType="READWRITE"))
    admin.user_grant(user=name, role=name)
    return name, Grpc(follower()).authenticate(name=name, password=password).token


@case()
def a_change_of_users_is_no_revision_and_no_key():
    before = root().range(key=b"\0", range_end=b"\0")
    new_user(fresh())
    after = root().range(key=b"\0", range_end=b"\0")
    same((after.revision, after.body), (before.revision, before.body))


@case(Grpc, Gateway)
def a_member_that_lags_takes_a_new_user_at_once(client):
    (late, other), admin = followers(), root()
    name, prefix = "late-" + client.__name__, fresh()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        with frozen(late):
            admin.user_add(name=name, password="confidential-4")
            admin.user_grant(user=name, role="root")
            token = Grpc(other).authenticate(name=name, password="confidential-4").token
            calls = [pool.submit(client(late).authenticate, name=name, password="confidential-4"),
                     pool.submit(client(late, token=token).range, key=prefix, serializable=True),
                     pool.submit(client(late, token=token).watch, key=prefix),
                     pool.submit(client(late, token=token).user_get, name=name)]
        same([call.exception() for call in calls], [None] * 4)
        calls[2].result().close()


@case(Grpc, Gateway)
def a_permission_for_one_key_admits_no_watch_from_that_key_on(client):
    """GHSA-xg4h-6gfc-h4m8: etcd checked only the first key of a range without an end."""
    key = fresh()
    name, token = new_user(fresh())
    root().role_grant(name=name, perm=dict(key=key, permType="READ"))
    user = client(follower(), token=token)
    with user.stream("watch", dict(create_request=dict(key=key, range_end=b"\0"))) as watch:
        same(next(watch).body, dict(created=True, canceled=True, watch_id=-1, cancel_reason=DENIED))
    with user.watch(key=key, range_end=b"") as watch:
        root().set(key + b"secret")
        root().set(key)
        same(watch.events(1)[0].kv.key, key)


@case(Grpc, Gateway)
def an_open_watch_ends_with_its_permission_or_its_token(client):
    prefix = fresh()
    name, token = new_user(prefix)
    with client(follower(), token=token).watch(**below(prefix)) as watch:
        root().user_revoke(name=name, role=name)
        root().set(prefix + b"a")
        same(next(watch).body, dict(canceled=True, cancel_reason=DENIED))
    root().user_grant(user=name, role=name)
    with client(follower(), token=token).watch(**below(prefix)) as watch:
        root().user_password(name=name, password="confidential-5")
        fails(14, "the credentials of this stream are no longer valid: log in and watch again", next, watch)
    for port in PORTS:
        fails(16, "invalid auth token", client(port, token=token).get, prefix)


@case()
def an_owner_that_loses_its_permission_neither_renews_nor_revokes():
    for port in PORTS:
        prefix = fresh()
        name, token = new_user(prefix)
        owner = Grpc(port, token=token)
        lease = owner.grant(TTL=1000).ID
        with owner.stream("keepalive") as renewals:
            same(renewals.ask(ID=lease).TTL, 1000)
            owner.set(prefix, lease=lease)
            root().user_revoke(name=name, role=name)
            fails(7, "permission denied", renewals.ask, ID=lease)
        fails(7, "permission denied", owner.revoke, ID=lease)
        root().user_grant(user=name, role=name)
        same(owner.keepalive(ID=lease).TTL, 1000)
        owner.revoke(ID=lease)


@case()
def another_user_cannot_lock_the_owner_out_by_attaching_a_key():
    prefix = fresh()
    name, token = new_user(prefix + b"a")
    owner, other = Grpc(follower(), token=token), Grpc(follower(), token=new_user(prefix)[1])
    lease = owner.grant(TTL=1000).ID
    owner.set(prefix + b"a", lease=lease)
    fails(7, "permission denied", other.put, key=prefix + b"b", lease=lease)
    other.txn(success=[dict(request_put=dict(key=prefix + b"b")),
                       dict(request_put=dict(key=prefix + b"a2", lease=lease))])
    same(owner.keepalive(ID=lease).TTL, 1000)
    root().user_revoke(name=name, role=name)  # now it is locked out anyway
    other.set(prefix + b"b", lease=lease)


@case()
def permissions_of_every_shape_cover_the_keys_of_a_large_lease():
    prefix = fresh()
    name, token = new_user(prefix + b"a")
    owner, admin = Grpc(follower(), token=token), root()
    shapes = [dict(key=prefix + b"b"), dict(key=prefix + b"a5", range_end=prefix + b"a7"),
              dict(key=prefix + b"c", range_end=b"\0")]
    for shape in shapes:
        admin.role_grant(name=name, perm=dict(shape, permType="WRITE"))
    lease = owner.grant(TTL=1000).ID
    for key in [b"a%d" % i for i in range(20)] + [b"b", b"c", b"d"]:
        owner.set(prefix + key, lease=lease)
    same(owner.keepalive(ID=lease).TTL, 1000)
    admin.set(prefix + b"b\0", lease=lease)
    admin.role_grant(name=name, perm=dict(key=prefix + b"b\0", permType="READ"))
    fails(7, "permission denied", owner.keepalive, ID=lease)


@case()
def a_refused_watch_leaves_its_stream_open():
    with Grpc(follower(), token="unknown").stream("watch") as stream:
        for _ in range(2):
            same(stream.ask(create_request=dict(key=b"a")).body, dict(
                created=True, canceled=True, watch_id=-1,
                cancel_reason="rpc error: code = Unauthenticated desc = etcdserver: invalid auth token"))


@case()
def no_report_has_a_password_or_a_token():
    name, token = new_user(fresh())
    fails(3, "authentication failed, invalid user ID or password",
          Gateway(follower()).authenticate, name="confidential-6", password="confidential-7")
    fails(7, "permission denied", Gateway(follower(), token).user_password, name=name, password="confidential-8")
    for body in [b'{"name":"a","password":confidential}', b'{"name":"a","password":["confidential"]}']:
        answer = plain(follower(), "POST", "/v3/auth/user/add", body, STATUS_HEADERS)
        same(answer.status, 400)
    reports = b"".join(plain(port, "GET", path, headers=STATUS_HEADERS).body
                       for port in PORTS for path in ["/activity", "/metrics", "/status", "/history/"]).decode()
    assert name in reports and "UserAdd" in reports
    same([secret for secret in ["confidential", "$2", token, ROOT_TOKEN] if secret in reports], [])


run()
