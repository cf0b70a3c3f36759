# released.sh -- the part "released" of scripts/test: the end-to-end tests of a release, with its
# manual and examples, run on the current programs. The tools of tests/e2e/tools are the current
# ones too, because they depend on internal formats. tests/RELEASED lists the accepted failures.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of common.sh and releases.sh

tested_release=${TEST_RELEASE:-$last_release}
released_tree=released/$tested_release/tree # relative to the build directory

prepare_released() {
    has_release "$tested_release" || die "the git history has no release $tested_release; use a full clone"
    unpack_release "$tested_release" "$build/$released_tree"
    skip_unknown_fields "$build/$released_tree/tests/e2e/etcd/client.py"
    continue_after_failures "$build/$released_tree/tests/e2e"
    # raftd and raftctl look for it beside themselves, where it is installed.
    ln -sf "$top/scripts/offsite/raftd-offsite" "$build/raftd-offsite"
    replace_user_checks "$build/$released_tree/tests/e2e"
    # This is a step of raftd-upgrading(7), without which the runbook for a standby site ends early.
    sed -i 's|raftd convert\( /var/lib/raftd\)|raftd convert -ignore-backup-auth\1|' "$build/$released_tree/man/raftd-recovery.7"
    # api/page.sh compares the console that raftd serves with these files.
    rm -rf "$build/$released_tree/src/console"
    cp -r "$top/src/console" "$build/$released_tree/src/console"
}

# skip_unknown_fields FILE: makes the tests' own protobuf decoder skip unknown fields, as protobuf
# requires of real clients. An unknown field in JSON remains a failure.
skip_unknown_fields() {
    [ -e "$1" ] || return 0
    sed -i '/= FIELDS\[kind\]\[tag >> 3\]$/i\        if tag >> 3 not in FIELDS[kind]: continue' "$1"
}

# continue_after_failures DIRECTORY: some tests end early if a check has failed, to save time. An
# accepted failure would then hide the rest of the test.
continue_after_failures() {
    # shellcheck disable=SC2016 # the text of the tests
    find "$1" -name '*.sh' -exec sed -i -E 's/\[ "?\$not_oks"? = 0 \] \|\|/true ||/' {} +
}

# replace_user_checks DIRECTORY: takes that step of raftd-upgrading(7). Several tests prepare
# their clusters with the removed alias.
replace_user_checks() {
    find "$1" -name '*.sh' -exec sed -i 's/user checks on/auth enable/; s/user checks off/auth disable/' {} +
}

released_tests() {
    "$build/$released_tree/scripts/lib/tests-of.sh" plain | grep '^tests/e2e/' |
        grep -vxFf <(awk '$1 == "omitted" { print "tests/e2e/" $2 ".sh" }' "$top/tests/RELEASED") |
        sed "s,^,$released_tree/,"
}

# accept_failure TEST TEXT: marks the first failed check whose description begins with the text. The
# test passes if no other check has failed and it has reached its end; after an abort, later checks
# have not run.
accept_failure() {
    local result=$build/$released_tree/tests/e2e/$1
    [ -e "$result.trs" ] || return 0
    if ! TEXT=$2 awk '
        !found && match($0, /^not ok [0-9]+ - /) && index(substr($0, RLENGTH + 1), ENVIRON["TEXT"]) == 1 {
            $0 = "accepted: " $0
            found = 1
        }
        { print }
        END { exit !found }' "$result.log" >"$result.new"; then
        fail "tests/RELEASED lists a check of $1 that does not fail: $2"
        return
    fi
    mv "$result.new" "$result.log"
    if ! grep -aq '^not ok ' "$result.log" && grep -aqE '^[0-9]+ ok, [0-9]+ not ok' "$result.log"; then
        echo ':test-result: PASS' >"$result.trs"
    fi
}

accept_listed_failures() {
    local kind test text
    while read -r kind test text; do
        case $kind:$text in
        omitted:) ;;
        message:?* | corrected:?* | undocumented:?* | upgrade:?* | internal:?*) accept_failure "$test" "$text" ;;
        *) fail "tests/RELEASED has an invalid line: $kind $test $text" ;;
        esac
    done < <(grep -vE '^(#|$)' "$top/tests/RELEASED")
}
