"""Prints the state of this host's Quorumail node as one line of JSON. Changes nothing."""

from __future__ import annotations

import argparse
import json
import os
import re
import socket
import subprocess
import sys
import time
from typing import Any, Callable

BINARY = "/usr/bin/quorumail"
CONFIG = "/etc/quorumail/node.toml"
SETUP_MARKER = "/etc/quorumail/.ansible-setup"
UPGRADE_MARKER = "/etc/quorumail/.ansible-upgrade"
OTHER_MAIL_SERVERS = ["exim4", "exim", "postfix", "sendmail", "opensmtpd"]


def run(*argv: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(argv, capture_output=True, encoding="utf-8", errors="replace", check=False)


def read(path: str) -> str:
    try:
        with open(path, encoding="utf-8-sig", errors="replace") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def config_value(key: str) -> str:
    match = re.search(rf"""^\s*{key}\s*=\s*(["'])(.*?)\1""", read(CONFIG), re.MULTILINE)
    return match.group(2) if match else ""


def unit(name: str) -> dict[str, str]:
    lines = run("systemctl", "show", "--property=ActiveState,MainPID,UnitFileState", name).stdout
    return dict(line.split("=", 1) for line in lines.splitlines())


def in_use(service: dict[str, str]) -> bool:
    return service["ActiveState"] == "active" or service.get("UnitFileState") == "enabled"


def node_status() -> dict[str, Any]:
    """Returns the output of "quorumail status", or {} if the node does not respond."""
    try:
        return dict(json.loads(run(BINARY, "status", "--json").stdout))
    except (FileNotFoundError, ValueError):
        return {}


def verdict(status: dict[str, Any]) -> dict[str, Any]:
    return dict(status.get("health", {}).get("verdict", {}))


def voters(status: dict[str, Any]) -> list[dict[str, Any]]:
    return [member for member in status.get("members") or [] if member["voter"]]


def package_state(path: str) -> dict[str, bool]:
    """Compares the package file with the installed package."""
    if not os.path.exists(path):
        return {"installed": False, "downgrade": False}
    if path.endswith(".deb"):
        query = run("dpkg-deb", "--show", path)
        installed = run("dpkg-query", "--show", "--showformat=${Version} ${db:Status-Status}", "quorumail")
    else:
        query = run("rpm", "--query", "--queryformat=%{NAME}\t%{EVR}", "--package", path)
        installed = run("rpm", "--query", "--queryformat=%{EVR} installed", "quorumail")
    name, _, wanted = query.stdout.strip().partition("\t")
    if name != "quorumail":
        sys.exit(f"quorumail_package is not a Quorumail package. {query.stderr}")
    version, _, state = installed.stdout.partition(" ")
    return {
        "installed": version == wanted and state == "installed",
        "downgrade": installed.returncode == 0 and is_older(path, wanted, version),
    }


def is_older(path: str, version: str, other: str) -> bool:
    if path.endswith(".deb"):
        return run("dpkg", "--compare-versions", version, "lt", other).returncode == 0
    return run("rpm", "--eval", f"%{{lua:print(rpm.vercmp('{version}', '{other}'))}}").stdout.strip() == "-1"


def is_stale(pid: str) -> bool:
    """Reports whether the process runs another binary than the installed one."""
    try:
        return not os.path.samefile(f"/proc/{pid}/exe", BINARY)
    except FileNotFoundError:
        return False


def disk_state(data_dir: str) -> dict[str, Any]:
    data_dir = os.path.join(os.path.dirname(CONFIG), config_value("data_dir") or data_dir or "/var/lib/quorumail")
    identity = json.loads(read(os.path.join(data_dir, "node.json")) or "{}")
    has_data = bool(identity) or os.path.exists(os.path.join(data_dir, "joining.json"))
    configured, unfinished = os.path.exists(CONFIG), os.path.exists(SETUP_MARKER)
    return {
        "name": config_value("name") or socket.gethostname().lower().split(".")[0],
        "has_identity": bool(identity),
        "empty": not has_data and not configured,
        "can_start": has_data and configured,
        "set_up": has_data and configured and not unfinished,
        "creating": unfinished and identity.get("founder", False),
        "upgrading": os.path.exists(UPGRADE_MARKER),
    }


def service_state(status: dict[str, Any]) -> dict[str, Any]:
    service = unit("quorumail")
    return {
        "running": service["ActiveState"] == "active" or "id" in status,
        "enabled": service.get("UnitFileState") == "enabled",
        "stale": is_stale(service["MainPID"]),
        "ready": status.get("ready", False),
        "drained": status.get("drained", False),
        "has_quorum": verdict(status).get("majority", False),
        "voters": len(voters(status)),
        "members": [member["name"].lower() for member in status.get("members") or []],
    }


def is_ready(status: dict[str, Any]) -> bool:
    return bool(status.get("ready") or status.get("drained"))


def can_stop(status: dict[str, Any]) -> bool:
    """Reports whether the cluster is healthy enough to restart this node."""
    if not voters(status):
        return unit("quorumail")["ActiveState"] != "active"  # it is down already
    if len(voters(status)) >= 3 and is_ready(status):
        return int(verdict(status).get("may_fail", 0)) >= 1
    # One or two nodes never tolerate a failure, and a node that is not ready already counts as failed.
    others = [node for node in status.get("health", {}).get("nodes", []) if node["id"] != status["id"]]
    return all(node["ready"] for node in others if node["voter"])


CONDITIONS: dict[str, tuple[Callable[[dict[str, Any]], bool], str]] = {
    "ready": (is_ready, "This node is not ready"),
    "can-stop": (can_stop, "The cluster cannot tolerate a restart of this node"),
}


def wait_for(condition: str, timeout: int) -> dict[str, Any]:
    holds, failure = CONDITIONS[condition]
    deadline = time.monotonic() + timeout
    while True:
        status = node_status()
        if holds(status):
            return status
        if time.monotonic() >= deadline:
            report = run(BINARY, "status")
            sys.exit(f"{failure} (waited {timeout} seconds).\n{report.stdout}{report.stderr}")
        time.sleep(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data-dir", default="", help="the data directory, unless node.toml names one")
    parser.add_argument("--package", default="", help="the package file that should be installed")
    parser.add_argument("--label", default="", help="is copied to the output")
    parser.add_argument("--wait-for", choices=CONDITIONS)
    parser.add_argument("--timeout", type=int, default=0, help="in seconds")
    args = parser.parse_args()
    if not os.path.isdir("/run/systemd/system"):
        sys.exit("This host does not run systemd, which the role needs.")
    if args.package and os.path.exists("/usr/local/bin/quorumail"):
        sys.exit("/usr/local/bin/quorumail overrides the package. Move this node to the package: see operations.md.")

    status = wait_for(args.wait_for, args.timeout) if args.wait_for else node_status()
    state = {"label": args.label, **disk_state(args.data_dir), **service_state(status), **package_state(args.package)}
    state["outdated"] = state["stale"] or not state["installed"]
    if args.package and not state["set_up"]:
        state["other_mail_servers"] = [name for name in OTHER_MAIL_SERVERS if in_use(unit(name))]
    print(json.dumps(state))


if __name__ == "__main__":
    main()
