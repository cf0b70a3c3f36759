#!/usr/bin/env python3
"""Finds messages of the server that name one of raftd's options, but bypass base/advice.h.

A member that is started as etcd would advise an option that its operator cannot set. Prints each
such string literal, and ends with status 1 if there is one. Run by scripts/lint.sh.
"""
import re
import sys
from pathlib import Path
from typing import Iterator, NamedTuple

SOURCE = Path(__file__).resolve().parents[2] / "src"

# These functions translate their formats.
TRANSLATING = {"advice", "conditions_raise", "reconfig_refuse", "response_send_error", "verify_error", "why_printf",
               "why_set"}
# These take no advice. The help text of a metric is the same on all members.
NO_ADVICE = {"static_assert", "metric_counter", "metric_gauge"}
# A start as etcd does not reach this code, or this code is the translation.
EXEMPT_PATHS = ("cmd/as_etcd/flag_names.c", "cmd/offline/", "cmd/options/options.c", "cmd/options/options_guess.c",
                "cmd/options/options_help.c", "cmd/options/options_table.c", "cmd/subcommand", "ctl/", "dev/")
# The literals that are allowed in other files, by a part of their text.
ALLOWED = {
    # The code that uses the literal translates it.
    "api/admin/backup.c": ["-max-db-size"],
    "api/exchange/body.c": ["-max-value-size"],
    "api/profiles/profile_shaj13.c": ["-max-value-size"],
    "net/accept_queue.c": ["start every member with -peer-cert"],
    "server/service/condition.c": ["an administrator can see", "far shorter than -history-time"],
    "server/state/availability.c": ["the servers in -cluster or -join"],
    "server/state/conditions.c": ["-history-time", "-history-size", "-max-db-size"],
    # A start as etcd uses another literal.
    "base/options.h": ["-host"],
    "cmd/apis.c": ["-admin", "-port"],
    "cmd/options/options_complete.c": ["-cluster", "-host", "-join"],
    "server/node.c": ["-peer-port, by default"],
    "server/tasks/timer.c": ["-join"],
    # A start as etcd trusts its network, and always names its addresses.
    "auth/users_explain.c": ["-trusted-network"],
    "cmd/start/check.c": ["-trusted-network"],
    "net/own_addresses.c": ["set -bind"],
    # Help texts of metrics.
    "api/monitoring/metrics.c": ["the same -users"],
    "api/monitoring/metrics_requests.c": ["at least -slow-request"],
    # The first is translated; the second names an option of another member.
    "api/exchange/refusal.c": ["or within -max-db-size", "its -admin port"],
}

TOKEN = re.compile(r"""/\*.*?\*/|(?:"(?:\\.|[^"\\])*"\s*)+|'(?:\\.|[^'\\])*'|\w+|[()]""", re.DOTALL)


class Literal(NamedTuple):
    line: int
    text: str  # adjacent literals are joined
    function: str  # of the innermost call around it, or ""


def find_literals(code: str) -> Iterator[Literal]:
    calls = [""]
    previous = ""
    for match in TOKEN.finditer(code):
        token = match[0]
        if token == "(":
            calls.append(previous)
        elif token == ")":
            calls.pop()
        elif token.startswith('"'):
            text = "".join(re.findall(r'"((?:\\.|[^"\\])*)"', token))
            yield Literal(code.count("\n", 0, match.start()) + 1, text, calls[-1])
        previous = token


def read_options() -> set[str]:
    """A single letter belongs to another program, as in "ulimit -v"."""
    table = (SOURCE / "cmd/options/options_table.c").read_text()
    return set(re.findall(r'\{(?:ALL|RAFTD), KIND_\w+, "([a-z-]{2,})"', table)) - {"help", "version"}


def bypasses_advice(literal: Literal, options: set[str]) -> bool:
    text = literal.text
    if literal.function in TRANSLATING | NO_ADVICE:
        return False
    if literal.function.startswith("log_") and ":" in text:
        text = text.partition(":")[2]  # the event name must stay as it is
    return not options.isdisjoint(re.findall(r"(?:^|[ (])-([a-z-]+)", text))


def main() -> int:
    options = read_options()
    assert "max-db-size" in options, "the table of options is not recognized"
    status = 0
    for path in sorted(SOURCE.rglob("*.[ch]")):
        name = str(path.relative_to(SOURCE))
        if name.startswith(EXEMPT_PATHS):
            continue
        for literal in find_literals(path.read_text()):
            if not bypasses_advice(literal, options):
                continue
            if any(part in literal.text for part in ALLOWED.get(name, [])):
                continue
            print(f"src/{name}:{literal.line}: pass this text through advice(): {literal.text}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
