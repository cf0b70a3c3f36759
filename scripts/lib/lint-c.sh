# lint-c.sh -- the parts of scripts/lint.sh that check C. They use its list of files and functions.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of common.sh

mapfile -t sources < <(named '^(src|tests)/.*\.c$')
mapfile -t own_sources < <(named '^src/.*\.c$')
mapfile -t headers < <(named '^(src|tests)/.*\.h$')
flags=(-std=gnu23 -Isrc -Itests -D_GNU_SOURCE '-DPACKAGE_VERSION="lint"')

# clang's tools are called by their versioned names, because each version demands another format.
lint_format() {
    has clang-format-22 || return 0
    printf '%s\n' "${sources[@]}" "${headers[@]}" | in_parallel 100 clang-format-22 --dry-run --Werror
}

# tidy_files CHECKS [FLAG...]: runs clang-tidy on the files that stdin names.
tidy_files() {
    in_parallel 4 sh -c 'clang-tidy-22 --quiet "$@" -- '"$(printf '%q ' "${flags[@]}" "${@:2}")"' 2>/dev/null' \
        clang-tidy --checks="$1"
}

# clang_tidy CHECKS: with those of .clang-tidy, changed by CHECKS. It also reports the compiler
# warnings that configure.ac enables, so that "scripts/test ci" needs no build with clang.
clang_tidy() {
    local warnings status=0
    has clang-tidy-22 || return 0
    mapfile -t warnings < <(sed -n '/^raftd_warnings=/,/"$/p' configure.ac | grep -oE -- '-W[a-z0-9=-]+')
    [ ${#warnings[@]} -gt 0 ] || die "the list of warnings in configure.ac is not found"
    printf '%s\n' "${own_sources[@]}" | tidy_files "$1" "${warnings[@]}" -Wconversion || status=1
    named '^tests/.*\.c$' | tidy_files "$1" "${warnings[@]}" || status=1
    return "$status"
}

lint_tidy() {
    clang_tidy '-clang-analyzer-*'
}

# clang's analysis of all paths through a function.
lint_paths() {
    clang_tidy '-bugprone-*,-cert-*,-misc-*,-performance-*,-readability-*'
}

# find_gcc: prints a GCC that can compile raftd. The build's compiler may be clang instead.
find_gcc() {
    local compiler
    for compiler in ${CC:+"$CC"} gcc gcc-16; do
        if CC=$compiler find_compiler &>/dev/null && $compiler -fanalyzer -E -x c /dev/null &>/dev/null; then
            echo "$compiler"
            return 0
        fi
    done
    return 1
}

# GCC's analysis of all paths through a function. Its reports are warnings, so the output decides,
# not the status.
lint_analyzer() {
    local said gcc
    if ! gcc=$(find_gcc); then
        left_out+=("the analyzer needs GCC 16, in CC or on PATH")
        return 0
    fi
    # shellcheck disable=SC2086 # CC can have options
    said=$(printf '%s\n' "${own_sources[@]}" | in_parallel 1 $gcc "${flags[@]}" -O1 -fanalyzer -S -o /dev/null 2>&1) || true
    [ -z "$said" ] || { say "$said"; return 1; }
}

lint_cppcheck() {
    has cppcheck || return 0
    [ ${#own_sources[@]} -gt 0 ] || return 0
    cppcheck --quiet --library=scripts/check/cppcheck.cfg --std=c23 --language=c --enable=warning,performance,portability \
        --inline-suppr --error-exitcode=1 --suppress=missingIncludeSystem \
        --suppress=normalCheckLevelMaxBranches -Isrc -Itests -D_GNU_SOURCE '-DPACKAGE_VERSION="lint"' \
        -j "$(nproc)" "${own_sources[@]}"
}
