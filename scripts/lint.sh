#!/usr/bin/env bash
# Checks style and common errors with tools: make lint. Installs nothing; skips missing tools, and
# names them at the end.
#
#   scripts/lint.sh [PART...]     format flake8 eslint tsc tidy cppcheck analyzer shell man comments
#                                 paths (all)
#   scripts/lint.sh fast          all but paths, which takes minutes
set -eu
. "$(dirname "$0")/lib.sh"
cd "$top"

mapfile -t sources < <(find src tests -name '*.c' | sort)
mapfile -t headers < <(find src tests -name '*.h' | sort)
mapfile -t shells < <(grep -rlE '^#!.*(bash|/bin/sh)|^# shellcheck shell=' scripts tests .ci | sort)
folders=(src tests scripts man .ci)
flags=(-std=gnu11 -Isrc -Itests -D_GNU_SOURCE '-DPACKAGE_VERSION="lint"')

bad=0 absent=
# in_parallel COUNT COMMAND [ARGUMENT...]: runs it on all processors, with COUNT names from stdin at
# a time.
in_parallel() {
    local count=$1
    shift
    xargs -0 -n "$count" -P "$(nproc)" "$@"
}

# has TOOL: whether it is installed; records it if not.
has() {
    command -v "$1" >/dev/null && return 0
    absent="$absent${absent:+ }$1"
    return 1
}

# has_14 TOOL: whether version 14 is installed, as in Debian 12. Other versions demand another
# format.
has_14() {
    has "$1" || return 1
    "$1" --version | grep -q 'version 14\.' || { say "not asked: $1 is not version 14"; return 1; }
}

lint_format() {
    has_14 clang-format || return 0
    clang-format --dry-run --Werror "${sources[@]}" "${headers[@]}"
}

# clang_tidy CHECKS: with those of .clang-tidy, changed by CHECKS.
clang_tidy() {
    local unreadable=
    has_14 clang-tidy || return 0
    # This file needs a header that only http-bench.sh -zookeeper installs.
    [ -e /usr/include/zookeeper/zookeeper.h ] || unreadable=tests/bench/zookeeper.c
    printf '%s\0' "${sources[@]}" | grep -zvxF "$unreadable" |
        in_parallel 4 sh -c 'clang-tidy --quiet "$@" -- '"$(printf '%q ' "${flags[@]}")"' 2>/dev/null' \
            clang-tidy --checks="$1"
}

lint_tidy() {
    clang_tidy '-clang-analyzer-*'
}

# clang's analysis of all paths through a function.
lint_paths() {
    clang_tidy '-bugprone-*,-cert-*,-misc-*,-performance-*,-readability-*'
}

# gcc's analysis of all paths through a function. Its reports are warnings, so the output decides,
# not the status.
lint_analyzer() {
    local said
    has gcc || return 0
    said=$(find src -name '*.c' -print0 | in_parallel 1 gcc "${flags[@]}" -O1 -fanalyzer -S -o /dev/null 2>&1) || true
    [ -z "$said" ] || { say "$said"; return 1; }
}

lint_cppcheck() {
    has cppcheck || return 0
    cppcheck --quiet --library=scripts/cppcheck.cfg --std=c11 --language=c --enable=warning,performance,portability \
        --inline-suppr --error-exitcode=1 --suppress=missingIncludeSystem \
        --suppress=normalCheckLevelMaxBranches -Isrc -Itests -D_GNU_SOURCE -j "$(nproc)" src
}

lint_shell() {
    has shellcheck || return 0
    printf '%s\0' "${shells[@]}" | in_parallel 4 shellcheck
}

# debian_tool TOOL [ARGUMENT...]: runs Debian's build of it, even if pyenv or nvm have put another
# python3, node or TOOL first in PATH. A node that is not Debian's needs NODE_PATH for its modules.
debian_tool() {
    PATH=/usr/bin:$PATH NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs "$@"
}

# files_named PATTERN: the project's own files with such a name, each with a NUL after it.
files_named() {
    find "${folders[@]}" -type f -name "$1" -print0
}

# Python is known by its name, or in a script without a suffix by its #! line.
python_files() {
    files_named '*.py'
    grep -rlIZ --exclude='*.*' '^#!.*python' "${folders[@]}" || true
}

lint_flake8() {
    local files
    has flake8 || return 0
    mapfile -d '' files < <(python_files)
    debian_tool flake8 --config scripts/flake8.cfg "${files[@]}"
}

# on_javascript TOOL [ARGUMENT...]: runs it with the names of all JavaScript files.
on_javascript() {
    local files
    mapfile -d '' files < <(files_named '*.js' | sort -z)
    debian_tool "$@" "${files[@]}"
}

# The default format of reports needs packages that eslint only recommends.
lint_eslint() {
    has eslint || return 0
    on_javascript eslint --no-eslintrc --config "$top/scripts/eslint.json" \
        --report-unused-disable-directives --format unix
}

# The types are in JSDoc comments.
lint_tsc() {
    has tsc || return 0
    on_javascript tsc --allowJs --checkJs --noEmit --strict --target es2021 --lib es2021,dom,dom.iterable --skipLibCheck
}

lint_man() {
    has mandoc || return 0
    scripts/check-man.sh
}

lint_comments() {
    scripts/check-comments.sh
}

fast=(format flake8 eslint tsc tidy cppcheck analyzer shell man comments)
[ $# -gt 0 ] || set -- "${fast[@]}" paths
[ "$*" != fast ] || set -- "${fast[@]}"
for part; do
    say "lint: $part"
    "lint_$part" || bad=1
done
[ -z "$absent" ] || say "not installed, so not asked: $absent (apt-get install $packages_to_lint)"
[ $bad -ne 0 ] || say "lint: no complaint"
exit $bad
