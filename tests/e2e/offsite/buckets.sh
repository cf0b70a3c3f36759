#!/usr/bin/env bash
# raftd-offsite uses restricted and encrypted buckets, with Debian's rclone and the newest. All
# run in a network of their own, which has only loopback.
. "$(dirname "$0")/../operations/machines.sh"
. "$top/tests/e2e/operations/lib.sh"
PATH=$(realpath "$build"):$programs/conda/minio-server/bin:$programs/usr/bin:$PATH
need_programs ip minio rclone age zstd "$programs/conda/rclone/bin/rclone"
begin 6
. "$top/tests/e2e/offsite/lib.sh"
ip link set lo up || skip "no network of its own"
age-keygen -o offsite.key 2>/dev/null
age-keygen -y offsite.key >recipients
small=raftd-20270101T120000Z-c7-n1-r5-k3-alpha.dump large=raftd-20270101T130000Z-c7-n2-r6-k3-alpha.dump
noise 1000 >$small
noise 11000000 >$large
export RCLONE_S3_UPLOAD_CUTOFF=5M RCLONE_MULTI_THREAD_CUTOFF=5M

start_minio
mkdir mock
touch mock.rules
python3 "$top/tests/e2e/offsite/bucket.py" "$(port 11)" mock 2>node.bucket.log &
helpers+=($!)
eventually "the mock is ready" 20 curl -s -o /dev/null "http://127.0.0.1:$(port 11)/"

add_remote() { # NAME ADDRESS [KEY SECRET]
    printf '%s\n' "[$1]" 'type = s3' 'provider = Other' "endpoint = http://$2" "access_key_id = ${3:-}" \
        "secret_access_key = ${4:-}" >>rclone.conf
}
add_remote mock "127.0.0.1:$(port 11)" key secret
echo 'use_multipart_etag = true' >>rclone.conf # as for the provider AWS
add_remote owner "$endpoint" "$MINIO_ROOT_USER" "$MINIO_ROOT_PASSWORD"
add_remote mistaken "$endpoint" "$MINIO_ROOT_USER" wrong-secret
add_remote anonymous "$endpoint"
add_remote absent "127.0.0.1:$(port 12)" key secret

administer() { # PATH FILE [CURL-OPTION...]
    curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u "$MINIO_ROOT_USER:$MINIO_ROOT_PASSWORD" --data-binary "@$2" \
        -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" -H "Content-MD5: $(openssl md5 -binary "$2" | base64)" \
        "${@:3}" "http://$endpoint/$1"
}
named_example lifecycle.json "$top/man/raftd-offsite.1" >rule.json
python3 - >lifecycle.xml <<'END'
import json
def xml(name, value):
    if isinstance(value, list):
        return "".join(xml(name[:-1], item) for item in value)
    if isinstance(value, dict):
        value = "".join(xml(*item) for item in value.items())
    return f"<{name}>{value}</{name}>"
print(xml("LifecycleConfiguration", json.load(open("rule.json"))))
END
echo '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>
<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>' >lock.xml
echo '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject",
"Resource": "arn:aws:s3:::locked/*"}]}' >policy.json
check "MinIO has a bucket with Object Lock" administer locked /dev/null -H 'x-amz-bucket-object-lock-enabled: true'
check "which retains every object" administer 'locked?object-lock=' lock.xml
check "permits writing alone" administer 'locked?policy=' policy.json
check "and accepts the manual's lifecycle rule" administer 'locked?lifecycle=' lifecycle.xml

holds() { # FILE, and its copy on standard input
    age -d -i offsite.key | unzstd | cmp - "$1"
}

# with_rules WORD...: the mock is empty, and has these rules.
with_rules() {
    rm -f mock/*
    echo "$*" >mock.rules
}

try_mock() { # FILE
    local -x OFFSITE_REMOTE=mock:backups/raftd
    with_rules checksum put-only no-overwrite
    offsite 0 '^$' "$1"
    check "the locked bucket has the copy" holds "$1" < <(cat "mock/$1.zst.age")
    equals "and nothing else" "$1.zst.age" "$(ls mock)"
    offsite 0 '^$' "$1"
    check "a repeated upload gets a second name" holds "$1" < <(cat "mock/$1".again-*.zst.age)
    with_rules flip
    offsite 3 '^raftd-offsite: cannot upload: .*BadDigest' "$1"
    prints_nothing "an altered copy is not stored" ls mock
    with_rules full
    offsite 3 '^raftd-offsite: cannot upload: .*QuotaExceeded: The bucket is full( \(status 400\))?$' "$1"
    check "the message fits a member's report" [ ${#said} -lt 200 ]
}

try_kms() { # FILE
    local -x OFFSITE_REMOTE=mock:backups/raftd
    with_rules kms flip
    offsite 3 '^raftd-offsite: cannot upload: .*BadDigest' "$1"
    prints_nothing "with KMS, an altered copy is not stored either" ls mock
    with_rules kms checksum
    offsite 0 '^$' "$1"
    check "and an intact one is" holds "$1" < <(cat "mock/$1.zst.age")
}

try_download() {
    local -x OFFSITE_REMOTE=mock:backups/raftd
    with_rules kms
    offsite 0 '^$' "$real"
    offsite 0 '^saved the backup' fetch -identity offsite.key fetched.dump
    check "the fetched backup is the uploaded one" cmp "$real" fetched.dump
    offsite 0 'has passed' check -identity offsite.key
    echo kms flip >mock.rules
    offsite 3 'cannot decrypt' fetch -identity offsite.key altered.dump
    check "an altered download is not saved" test ! -e altered.dump
}

try_minio() { # FILE PREFIX
    OFFSITE_REMOTE=anonymous:locked/$2 offsite 0 '^$' "$1"
    check "MinIO's locked bucket has the copy" holds "$1" < <(rclone cat "owner:locked/$2/$1.zst.age")
    OFFSITE_REMOTE=mistaken:locked/$2 offsite 3 'cannot upload: .*SignatureDoesNotMatch' "$1"
}

start 1 -backup-dir backups
RAFTCTL_SERVERS=localhost:$(port 1)
export RAFTCTL_SERVERS
eventually "a member has a key" 10 raftctl put a b
check "and a backup" raftctl backup -now
real=$(echo backups/*-k1-*.dump)

round=0
for directory in "$programs/usr/bin" "$programs/conda/rclone/bin"; do
    PATH=$directory:$PATH
    round=$((round + 1))
    echo "# $(rclone version | head -n 1)"
    for file in $small $large; do
        try_mock "$file"
        try_kms "$file"
        try_minio "$file" $round
    done
    try_download

    with_rules no-overwrite
    echo first >notes
    OFFSITE_REMOTE=mock:backups/raftd offsite 0 '^$' notes
    echo second >notes
    OFFSITE_REMOTE=mock:backups/raftd offsite 3 'cannot upload: AccessDenied: The object is under retention' notes
    OFFSITE_REMOTE=owner:new-$round/raftd offsite 0 '^$' notes
    check "a missing bucket is created" holds notes < <(rclone cat "owner:new-$round/raftd/notes.zst.age")
    OFFSITE_REMOTE=absent:backups offsite 3 'cannot upload: .*connection refused' notes
    OFFSITE_REMOTE=unknown:backups offsite 3 "cannot upload: .*didn't find section in config file" notes
    offsite 3 'cannot list anonymous:locked/1: .*AccessDenied.*may only write' list -remote anonymous:locked/1
done

mkdir -m 333 drop-box
OFFSITE_REMOTE=$dir/drop-box check "a directory need not be readable" \
    setpriv --bounding-set -dac_override,-dac_read_search "$program" notes
finish
