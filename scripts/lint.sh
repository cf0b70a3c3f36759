#!/usr/bin/env bash
# Checks style and common errors with tools: make lint. It fetches the pinned versions of cppcheck,
# eslint, mypy, ruff and tsc into the build directory (tests/unpack.sh), and installs nothing else.
# It skips missing tools, and names them at the end.
#
#   scripts/lint.sh [PART...]     format ruff mypy eslint tsc tidy cppcheck analyzer shell man
#                                 comments wording banned advice paths (all)
#   scripts/lint.sh fast          all but paths, which takes minutes
#   scripts/lint.sh changed [COMMIT]
#                                 the same for the files that differ from COMMIT, and the subjects
#                                 of the commits after it; by default the branch's upstream, or
#                                 else the last release
#   scripts/lint.sh recent        "fast" for the files of the last 150 commits, if they have changed
#                                 since the last release; for CI, whose clone equals its upstream
#   scripts/lint.sh declarations  writes the type declarations of the Node.js module
set -eu
. "$(dirname "$0")/lib/common.sh"
. "$top/scripts/lib/releases.sh"
programs=$(realpath -m "${TEST_PROGRAMS:-$build/programs}")
cd "$top"

directories=(src tests scripts man .ci)
base= # the commit to compare with; without one, all files are checked
if [ "${1:-}" = changed ]; then
    default=$(git rev-parse --verify --quiet '@{upstream}' 2>/dev/null) || default=${release_commits[$last_release]}
    base=$(git merge-base HEAD "${2:-$default}") || die "name the commit to compare with: $0 changed COMMIT"
elif [ "${1:-}" = recent ] && has_release "$last_release"; then
    base=${release_commits[$last_release]}
    ! git merge-base --is-ancestor "$base" HEAD~150 || base=HEAD~150
fi

# Prints the files to check, one in a line. A changed header stands for its .c file, too.
files_to_check() {
    local file
    if [ -z "$base" ]; then
        find README "${directories[@]}" -type f
        return
    fi
    while read -r file; do
        echo "$file"
        [[ $file != *.h || ! -e ${file%.h}.c ]] || echo "${file%.h}.c"
    done < <(git diff --name-only --diff-filter=d "$base" -- README "${directories[@]}"
        git ls-files --others --exclude-standard -- "${directories[@]}")
}
mapfile -t files < <(files_to_check | grep -v '^tests/fuzz/corpus/' | sort -u)

# named PATTERN, having PATTERN: those of the files whose path, or of which a line, matches.
named() {
    printf '%s\n' "${files[@]}" | grep -E "$1" || true
}
having() {
    grep -lIE "$1" /dev/null "${files[@]}" || true
}

mapfile -t shells < <(having '^#!.*(bash|/bin/sh)|^# shellcheck shell=' | grep -E '^(scripts|tests|\.ci)/')
# Python is known by its name, or in a script without a suffix by its #! line.
mapfile -t pythons < <(named '\.py$' && having '^#!.*python' | grep -vE '\.[^/]*$')

bad=0 absent='' left_out=()
# in_parallel COUNT COMMAND [ARGUMENT...]: runs it on all processors, with COUNT lines from stdin at
# a time.
in_parallel() {
    local count=$1
    shift
    sed '/^$/d' | xargs -r -d '\n' -n "$count" -P "$(nproc)" "$@"
}

# Only links to the pinned tools are on PATH, because conda's directories also have a python3.
declare -A pinned=([cppcheck]=conda/cppcheck/bin [mypy]=conda/mypy/bin [ruff]=conda/ruff/bin
    [eslint]=npm/eslint/node_modules/.bin [tsc]=npm/tsc/node_modules/.bin)
PATH=$programs/linters:$PATH

# has_pinned TOOL: fetches it if necessary; records it if that is not possible.
has_pinned() {
    local said
    said=$(tests/unpack.sh "$programs" "$1") || die "tests/unpack.sh has failed for $1"
    if [[ $said == 'LEFT OUT: '* ]]; then
        left_out+=("${said#LEFT OUT: } (tests/unpack.sh $programs $1)")
        return 1
    fi
    [ -x "$programs/${pinned[$1]}/$1" ] || die "$1 is incomplete: remove $programs"
    mkdir -p "$programs/linters"
    ln -sf "../${pinned[$1]}/$1" "$programs/linters/$1" || die "cannot write to $programs"
}

# has TOOL: whether it is available; records it if not. No other version replaces a pinned one.
has() {
    if [ -n "${pinned[$1]:-}" ]; then
        has_pinned "$1"
        return
    fi
    command -v "$1" >/dev/null && return 0
    absent="$absent${absent:+ }$1"
    return 1
}

. "$top/scripts/lib/lint-c.sh"

lint_shell() {
    has shellcheck || return 0
    printf '%s\n' "${shells[@]}" | in_parallel 4 shellcheck
}

lint_ruff() {
    has ruff || return 0
    [ ${#pythons[@]} -gt 0 ] || return 0
    ruff check --quiet --no-cache --config scripts/check/ruff.toml "${pythons[@]}"
}

# Tests have no type annotations.
lint_mypy() {
    has mypy || return 0
    [ -n "$(named '^scripts/(check|clients)/.*\.py$')" ] || return 0
    mypy --strict --python-version 3.10 --no-error-summary --cache-dir=/dev/null scripts/check scripts/clients/python
}

# The JavaScript files import each other, so all are checked if any is to be. Those in src run in a
# browser, and the others in Node.js.
mapfile -t for_browser < <(find src -type f -name '*.js' | sort)
mapfile -t for_node < <(find "${directories[@]}" -type f \( -name '*.js' -o -name '*.mjs' \) ! -path 'src/*.js' | sort)

lint_eslint() {
    has eslint || return 0
    [ -n "$(named '\.m?js$')" ] || return 0
    NODE_PATH=$programs/npm/eslint/node_modules \
        eslint --config scripts/check/eslint.config.mjs --max-warnings 0 "${for_browser[@]}" "${for_node[@]}"
}

# The types are in JSDoc comments.
tsc_flags=(--allowJs --checkJs --strict --skipLibCheck)
tsc_for_node() {
    tsc "${tsc_flags[@]}" --target esnext --lib esnext --module nodenext \
        --typeRoots "$programs/npm/tsc/node_modules/@types" --types node "$@"
}

lint_tsc() {
    local status=0
    has tsc || return 0
    [ -n "$(named '\.m?js$|\.mts$')" ] || return 0
    tsc "${tsc_flags[@]}" --noEmit --target es2024 --lib es2024,dom,dom.iterable "${for_browser[@]}" || status=1
    tsc_for_node --noEmit "${for_node[@]}" || status=1
    has_current_declarations || status=1
    return "$status"
}

# write_declarations DIRECTORY
write_declarations() {
    tsc_for_node --declaration --emitDeclarationOnly --removeComments --outDir "$1" scripts/clients/node/raftd_client.mjs
}

has_current_declarations() {
    local out status=0
    out=$(mktemp -d)
    write_declarations "$out" || status=1
    if ! diff -r scripts/clients/node/types "$out"; then
        say "run \"scripts/lint.sh declarations\""
        status=1
    fi
    rm -r "$out"
    return "$status"
}

lint_declarations() {
    has tsc || return 1
    write_declarations scripts/clients/node/types
}

lint_man() {
    has mandoc || return 0
    [ -n "$(named '^man/')" ] || return 0
    scripts/check/man.sh
}

lint_advice() {
    has python3 || return 0
    [ -n "$(named '^src/.*\.[ch]$')" ] || return 0
    python3 scripts/check/advice.py
}

lint_wording() {
    scripts/check/wording.sh
}

lint_banned() {
    scripts/check/banned.sh
}

lint_comments() {
    local texts
    mapfile -t texts < <(named '^(README|src/|tests/|scripts/|man/)' | grep -vE '\.(txt|pyc|cfg|xz)$')
    [ ${#texts[@]} -eq 0 ] || scripts/check/comments.sh "${texts[@]}"
}

# A subject begins with a directory, or a file at the top, that the commit changes (src/STYLE).
lint_subjects() {
    local commit subject paths status=0
    while read -r commit subject; do
        paths=$(git show --format= --name-only --no-renames "$commit" | sed 's,.*,/&/,')
        if [[ $subject != *': '* || $paths != *"/${subject%%: *}/"* ]]; then
            say "$commit: \"$subject\" does not begin with a directory that it changes, as in \"store: ...\""
            status=1
        fi
        if [ ${#subject} -gt 72 ]; then
            say "$commit: \"$subject\" is longer than 72 characters"
            status=1
        fi
    done < <(git log --no-merges --format='%h %s' "$base..HEAD")
    return "$status"
}

fast=(wording banned comments advice man eslint ruff mypy tsc format cppcheck tidy analyzer shell) # the cheapest first
case ${1:-} in
'') set -- "${fast[@]}" paths ;;
fast | recent) set -- "${fast[@]}" ;;
changed) set -- "${fast[@]}" subjects ;;
esac
for part; do
    say "lint: $part"
    "lint_$part" || bad=1
done
[ -z "$absent" ] || say "SKIPPED in part: not installed: $absent (apt-get install $packages_to_lint)"
[ ${#left_out[@]} -eq 0 ] || printf 'SKIPPED in part: %s\n' "${left_out[@]}"
[ $bad -ne 0 ] || say "lint: no complaint"
exit $bad
