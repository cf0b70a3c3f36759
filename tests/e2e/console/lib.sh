# lib.sh -- for the tests of the console in Chromium; sourced after `begin`.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables are from lib.sh
for tool in python3 chromium chromedriver; do
    command -v $tool >/dev/null || skip "$tool is missing (apt-get install chromium-driver)"
done

# in_browser WHAT FILE [ARGUMENT...]: runs a test that uses harness.py. Its members a, b and c are
# 1, 2 and 3.
in_browser() {
    check "$1" python3 -B "$top/tests/e2e/console/$2" "$raftd" "$dir" "$(port 1)" "$slow" "${@:3}"
}
