# platform.sh -- ends a script on a system where raftd cannot run, and otherwise continues it in
# bash. Any POSIX shell can source it: Alpine has no bash, and that of macOS cannot read common.sh.
# shellcheck shell=sh

refuse_platform() {
    printf '%s\n' "${0##*/}: raftd needs Linux with glibc, but this system is $1." \
        "Use the container image (man/raftd-containers.7). To build it, run at the top of the sources:" \
        "  docker build -t raftd -f scripts/containers/Containerfile ." >&2
    exit 1
}

case $(uname -s) in
Linux) getconf GNU_LIBC_VERSION >/dev/null 2>&1 || refuse_platform "Linux with another C library, such as musl" ;;
Darwin) refuse_platform macOS ;;
*) refuse_platform "$(uname -s)" ;;
esac

if [ -z "${BASH_VERSION:-}" ]; then
    command -v bash >/dev/null && exec bash "$0" "$@"
    printf '%s\n' "${0##*/}: this script needs bash; install it, and try again" >&2
    exit 1
fi
# shellcheck disable=SC3040 # this is bash, which RHEL also uses as sh
set +o posix
