"""Stands in for the docker commands of raftd-containers(7), with engine.py.

The real docker-compose reads the compose file. Ports are not published, and a container that ends
is not started again.
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import engine
from engine import STATE, Container

# A setting that is not among these would be ignored without a word.
KNOWN_SETTINGS = {"cap_drop", "command", "entrypoint", "environment", "group_add", "healthcheck", "image", "networks",
                  "ports", "profiles", "read_only", "restart", "security_opt", "user", "volumes", "working_dir"}


def build(arguments):
    engine.build_image(arguments.t, Path(arguments.f).resolve(), arguments.target,
                       dict(pair.split("=", 1) for pair in arguments.build_arg))


def run_once(container):
    status = container.execute(container.description()["command"])
    container.remove()
    sys.exit(status)


def run(arguments):
    container = Container(f"run-{os.getpid()}")
    container.create(arguments.image, mounts=[[*arguments.v.split(":"), False]], user=arguments.u,
                     command=arguments.command, directory=arguments.w)
    run_once(container)


def remove_volume(arguments):
    shutil.rmtree(STATE / "volumes" / arguments.volume)


class Project:
    def __init__(self):
        self.config = json.loads(subprocess.check_output(["docker-compose", "--profile=*", "config", "--format=json"]))
        self.services = self.config["services"]
        self.defaults = [name for name, service in self.services.items() if "profiles" not in service]

    def mount(self, image, volume):
        source = Path(volume["source"])
        if volume["type"] == "volume":
            source = STATE / "volumes" / self.config["volumes"][volume["source"]]["name"]
        if not source.exists():
            # A new volume gets the owner and mode of the image's directory.
            source.parent.mkdir(exist_ok=True)
            engine.run("cp", "-a", STATE / "images" / image / volume["target"][1:], source)
        return [source, volume["target"], volume.get("read_only", False)]

    def create(self, container, name, command=()):
        service = self.services[name]
        assert set(service) <= KNOWN_SETTINGS, set(service) - KNOWN_SETTINGS
        container.create(service["image"], service["environment"],
                         [self.mount(service["image"], volume) for volume in service["volumes"]],
                         service.get("user"), service.get("group_add", ()),
                         [*(service["entrypoint"] or ()), *(command or service["command"] or ())],
                         service.get("working_dir", "/"))

    def publish_names(self):
        engine.set_names({name: [Container(name).description()["address"]]
                          for name in self.defaults if Container(name).exists()})

    def remove(self, names):
        for name in names:
            if Container(name).exists():
                Container(name).remove()
                self.publish_names()

    def is_healthy(self, name):
        if Container(name).has_ended():
            sys.exit(f"{name} has ended")
        return Container(name).execute(engine.image_config(self.services[name]["image"])["health"]) == 0


def compose_up(arguments):
    project = Project()
    names = arguments.services or project.defaults
    if arguments.force_recreate:
        project.remove(names)
    for name in names:
        if not Container(name).exists():
            project.create(Container(name), name)
            project.publish_names()
            Container(name).start()
    if arguments.wait:
        engine.until(lambda: all(map(project.is_healthy, names)), f"{names} are healthy")


def compose_down(arguments):
    project = Project()
    project.remove(arguments.services or project.defaults)


def compose_run(arguments):
    container = Container(f"run-{os.getpid()}")
    Project().create(container, arguments.service, arguments.command)
    run_once(container)


def add_command(commands, name, function, flags=(), options=(), **operands):
    parser = commands.add_parser(name)
    parser.set_defaults(function=function)
    for flag in flags:
        parser.add_argument(flag, action="store_true")
    for option in options:
        parser.add_argument(option, required=True)
    for operand, count in operands.items():
        parser.add_argument(operand, nargs=count)
    return parser


def main():
    parser = argparse.ArgumentParser()
    commands = parser.add_subparsers(required=True)
    build_parser = add_command(commands, "build", build, options=["-t", "-f"], context=None)
    build_parser.add_argument("--target")
    build_parser.add_argument("--build-arg", action="append", default=[])
    add_command(commands, "run", run, ["--rm"], ["-u", "-v", "-w"], image=None, command=argparse.REMAINDER)
    add_command(commands.add_parser("volume").add_subparsers(), "rm", remove_volume, volume=None)
    compose = commands.add_parser("compose").add_subparsers()
    add_command(compose, "up", compose_up, ["-d", "--wait", "--force-recreate"], services="*")
    add_command(compose, "down", compose_down, services="*")
    add_command(compose, "run", compose_run, ["--rm"], service=None, command=argparse.REMAINDER)
    arguments = parser.parse_args()
    arguments.function(arguments)


main()
