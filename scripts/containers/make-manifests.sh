#!/usr/bin/env bash
# Writes the files that derive from others: both manifests from the chart, and the chart's copy of
# the alert rules. It needs Helm. tests/e2e/operations/chart.sh fails if they are out of date.
#
#   make-manifests.sh [DIRECTORY]     by default the directory of this script
set -euo pipefail

here=$(dirname "$0")
into=${1:-$here}

# The manifests suit any namespace.
render() { # HELM-OPTION...
    echo "# make-manifests.sh generates this file from the chart."
    helm template raftd "$here/chart" --set credentials.source=existing "$@" | sed '/^# Source: /d; /^  namespace: /d; /^$/d'
}

install -D -m 644 "$here/../alerts/raftd.rules.yml" "$into/chart/raftd.rules.yml"
members=$(render)
restore=$(render --set restorePod=true)

cat >"$into/kubernetes.yaml" <<END
# Three members with TLS, a cluster secret and users, in any namespace. They need the Secrets
# raftd and raftd-admin; raftd-containers(7) lists the commands.
$members
END

cat >"$into/kubernetes-restore.yaml" <<END
# A pod with the volumes of raftd-0, in which "raftd restore" fills the data directory before the
# StatefulSet starts; raftd-containers(7) lists the commands. The claims are as in kubernetes.yaml,
# whose StatefulSet adopts them by name.
$restore
END
