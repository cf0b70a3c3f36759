#!/usr/bin/env bash
# Downloads Debian source packages into a new DIRECTORY. Each line of LIST is NAME=VERSION, as in
# licences/SOURCES of the binary tarball. It uses this machine's mirrors, but needs no root and no
# deb-src lines. apt verifies the files. If one package is not available, no DIRECTORY is left.
#
#   fetch-sources.sh LIST DIRECTORY
set -euo pipefail
. "$(dirname "$0")/../lib/common.sh"

[ $# -eq 2 ] || { echo "usage: fetch-sources.sh LIST DIRECTORY" >&2 && exit 64; }
list=$1 directory=$2
[ -r "$list" ] || die "cannot read $list"
[ ! -e "$directory" ] || die "$directory exists: remove it, or name another directory"
read -r -d '' -a packages < <(tr -d '\r' <"$list") || true
[ ${#packages[@]} -gt 0 ] || die "$list names no package"
for package in "${packages[@]}"; do
    [[ $package =~ ^[a-z0-9][a-z0-9.+-]+=[0-9][0-9A-Za-z.+~:-]*$ ]] || die "$list: '$package' is not NAME=VERSION"
done

state=$(realpath "$(mktemp -d)")
trap 'rm -rf "$state"' EXIT
mkdir -p "$state"/{lists/partial,parts,files}
apt=(apt-get -o Dir::Etc::SourceList=/dev/null -o "Dir::Etc::SourceParts=$state/parts" -o "Dir::State::Lists=$state/lists"
    -o "Dir::Cache=$state" -o Acquire::Languages=none)

# copy_mirrors: the machine's entries for binary packages become entries for sources, with the same
# keys and options.
copy_mirrors() {
    local main_file='' parts='' file count=0
    eval "$(apt-config shell main_file Dir::Etc::SourceList/f parts Dir::Etc::SourceParts/d)"
    for file in "$main_file" "$parts"/*.list "$parts"/*.sources; do
        [ -f "$file" ] || continue
        count=$((count + 1))
        sed -E 's/^\s*deb\s/deb-src /; s/^Types:.*/Types: deb-src/I' "$file" >"$state/parts/$count.${file##*.}"
    done
}

copy_mirrors
quietly "apt-get update for source packages" "${apt[@]}" update
missing=()
for package in "${packages[@]}"; do
    if ! (cd "$state/files" && "${apt[@]}" source --download-only --only-source "$package") >"$state/log" 2>&1; then
        grep '^E:' "$state/log" >&2 || true
        missing+=("$package")
    fi
done
[ ${#missing[@]} -eq 0 ] || die "cannot download ${missing[*]} (see above).
The mirrors keep only current versions. For a new release, upgrade this machine's packages and build
again. For an older version, use \"debsnap NAME VERSION\" from the package devscripts."
mv "$state/files" "$directory"
