#!/usr/bin/env bash
# Which changes to the settings of raftd-offsite make a new destination. No remote is contacted.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/operations/lib.sh"
PATH=$programs/usr/bin:$PATH
need_programs rclone
begin 1
. "$top/tests/e2e/offsite/lib.sh"

export OFFSITE_REMOTE=far:raftd
keys='age1one\nssh-ed25519 AAAA ann@laptop\n'
far='[far]\ntype = alias\nremote = s3:backups\n' s3='[s3]\ntype = s3\nendpoint = https://one\n'
configuration=$far$s3

fingerprint() {
    printf %b "$keys" >recipients
    printf %b "$configuration" >rclone.conf
    "$program" destination 2>&1
}

same() { # WHAT
    equals "the destination remains with $1" "$original" "$(fingerprint)"
}

new() { # WHAT
    differs "the destination changes with $1" "$original" "$(fingerprint)"
}

original=$(fingerprint)
equals "the fingerprint is the same in every release" \
    8395d1f41d595f07dee9dfe88a1fdaafaa59b20cd1bb910a87449dc3ac4d64af "$original"
OFFSITE_REMOTE=far:raftd/ same "a last slash"
OFFSITE_REMOTE=far:other new "another path"
keys='\xef\xbb\xbf# ours\r\n\r\nssh-ed25519 AAAA ann@desk\r\n  age1one' same "comments and another order of keys"
keys=${keys/one/two} new "another key of age"
keys=${keys/AAAA/BBBB} new "another key of SSH"
keys=${keys}age1two new "one key more"
keys=age1one new "one key less"
configuration='[s3]\r\n; a=b\r\nendpoint=https://one\r\n# c=d\r\ntype=s3\r\n\r\n'$far same "another order of settings"
configuration+='access_key_id = a\nsecret_access_key = b\npass = c\ntoken = d\n' same "credentials"
configuration+='region =\nchunk_size = 8M\n' same "an empty setting, and tuning"
configuration+='[unrelated]\nendpoint = https://two\n' same "another section"
configuration=${configuration/one/ann:secret@one?sig=2} same "credentials in a URL"
configuration=${configuration/one/two} new "another endpoint"
configuration+='region = north\n' new "a region"
configuration=${configuration/backups/others} new "another target of the alias"
configuration=${configuration/s3:backups/far:loop} new "an alias of itself"
RCLONE_CONFIG_S3_ENDPOINT=https://two new "the remote's variable"
RCLONE_S3_ENDPOINT=https://two new "the backend's variable"
RCLONE_CONFIG_S3_SECRET_ACCESS_KEY=b same "a secret in a variable"
RCLONE_CONFIG_UNRELATED_ENDPOINT=https://two same "the variable of another remote"

OFFSITE_REMOTE=':s3,endpoint="https://one",secret_access_key=a:backups'
original=$(fingerprint)
OFFSITE_REMOTE=${OFFSITE_REMOTE/=a/=b} same "another secret in a connection string"
OFFSITE_REMOTE=${OFFSITE_REMOTE/one/two} new "another endpoint there"
OFFSITE_REMOTE=${OFFSITE_REMOTE/backups/others} new "another bucket there"

OFFSITE_REMOTE=far:raftd configuration='[far]\ntype = b2\naccount = one\n'
original=$(fingerprint)
configuration=${configuration/one/two} same "another key of B2"

keys='' configuration=''
original=$(fingerprint)
configuration='no configuration' same "an invalid file for an empty one"
rm recipients rclone.conf
offsite 0 "^$original\$" destination
mkfifo recipients rclone.conf
offsite 0 "^$original\$" destination
finish
