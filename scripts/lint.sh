#!/usr/bin/env bash
# Checks style and common errors with tools: make lint. Installs nothing; skips missing tools, and
# names them at the end.
#
#   scripts/lint.sh [PART...]     format flake8 mypy eslint tsc tidy cppcheck analyzer shell man
#                                 comments wording advice paths (all)
#   scripts/lint.sh fast          all but paths, which takes minutes
#   scripts/lint.sh changed [COMMIT]
#                                 the same for the files that differ from COMMIT, and the subjects
#                                 of the commits after it; by default the branch's upstream
#   scripts/lint.sh recent        "fast" for the files of the last 150 commits, if they have changed
#                                 since the last release; for CI, whose clone equals its upstream
set -eu
. "$(dirname "$0")/lib/common.sh"
. "$top/scripts/lib/releases.sh"
cd "$top"

directories=(src tests scripts man .ci)
base= # the commit to compare with; without one, all files are checked
if [ "${1:-}" = changed ]; then
    base=$(git merge-base HEAD "${2:-@{upstream\}}") || die "name the commit to compare with: $0 changed COMMIT"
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

bad=0 absent=
# in_parallel COUNT COMMAND [ARGUMENT...]: runs it on all processors, with COUNT lines from stdin at
# a time.
in_parallel() {
    local count=$1
    shift
    sed '/^$/d' | xargs -r -d '\n' -n "$count" -P "$(nproc)" "$@"
}

# has TOOL: whether it is installed; records it if not.
has() {
    command -v "$1" >/dev/null && return 0
    absent="$absent${absent:+ }$1"
    return 1
}

. "$top/scripts/lib/lint-c.sh"

lint_shell() {
    has shellcheck || return 0
    printf '%s\n' "${shells[@]}" | in_parallel 4 shellcheck
}

# debian_tool TOOL [ARGUMENT...]: runs Debian's build of it, even if pyenv or nvm have put another
# python3, node or TOOL first in PATH. A node that is not Debian's needs NODE_PATH for its modules.
debian_tool() {
    PATH=/usr/bin:$PATH NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs "$@"
}

lint_flake8() {
    has flake8 || return 0
    [ ${#pythons[@]} -gt 0 ] || return 0
    debian_tool flake8 --config scripts/check/flake8.cfg "${pythons[@]}"
}

# Tests have no type annotations.
lint_mypy() {
    has mypy || return 0
    [ -n "$(named '^scripts/(check|clients)/.*\.py$')" ] || return 0
    debian_tool mypy --strict --no-error-summary --cache-dir=/dev/null scripts/check scripts/clients/python
}

# on_javascript TOOL [ARGUMENT...]: runs it with the names of all JavaScript files, which import
# each other, if any of them is to be checked.
on_javascript() {
    local modules
    [ -n "$(named '\.m?js$')" ] || return 0
    mapfile -t modules < <(find "${directories[@]}" -type f \( -name '*.js' -o -name '*.mjs' \) | sort)
    debian_tool "$@" "${modules[@]}"
}

# The default format of reports needs packages that eslint only recommends.
lint_eslint() {
    has eslint || return 0
    on_javascript eslint --no-eslintrc --config "$top/scripts/check/eslint.json" \
        --report-unused-disable-directives --format unix
}

# The types are in JSDoc comments.
lint_tsc() {
    has tsc || return 0
    on_javascript tsc --allowJs --checkJs --noEmit --strict --target es2021 --lib es2021,dom,dom.iterable --skipLibCheck &&
        has_current_declarations
}

# Only the words are compared, because the layout depends on the version of tsc.
has_current_declarations() {
    local node=scripts/clients/node out status=0
    [ -n "$(named "^$node/")" ] || return 0
    words() { grep -oE '\w+' "$1/raftd_client.d.mts" | sort -u; }
    out=$(mktemp -d)
    debian_tool tsc --allowJs --declaration --emitDeclarationOnly --removeComments --strict --target es2021 \
        --outDir "$out" "$node/raftd_client.mjs"
    diff <(words "$node/types") <(words "$out") || { say "run \"npm run types\" in $node" && status=1; }
    rm -r "$out"
    return "$status"
}

lint_man() {
    has mandoc || return 0
    [ -n "$(named '^man/')" ] || return 0
    scripts/check/man.sh
}

lint_advice() {
    has python3 || return 0
    [ -n "$(named '^src/.*\.[ch]$')" ] || return 0
    debian_tool python3 scripts/check/advice.py
}

lint_wording() {
    scripts/check/wording.sh
}

lint_comments() {
    local texts
    mapfile -t texts < <(named '^(README|src/|tests/|scripts/|man/)' | grep -vE '\.(txt|pyc|cfg)$')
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

fast=(wording comments advice man eslint flake8 mypy tsc format cppcheck tidy analyzer shell) # the cheapest first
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
[ $bad -ne 0 ] || say "lint: no complaint"
exit $bad
