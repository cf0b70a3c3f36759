"""A job queue that survives a dying worker. See raftd-recipes(7).

    job_queue.py add NAME TEXT
    job_queue.py work COMMAND...     runs COMMAND... TEXT for each job, until none is left
"""
import subprocess
import sys
import time
from os import environ as env

from raftd_client import Client, Conflict, Entry, Lock, LockTimeout, Step, Unavailable

CLAIM_SECONDS = int(env.get("CLAIM_SECONDS", 30))  # how long a dead worker delays its job
RESULT_SECONDS = 86400
client = Client(env["MEMBERS"].split(), env.get("API_TOKEN"), env.get("CA"))


def add(name: str, text: str) -> None:
    """The conditions make it safe to repeat this after an error."""
    try:
        client.transaction([Step("queue/todo/" + name, text, etag=0), Step("queue/done/" + name, etag=0)])
    except Conflict:
        print(f"the job {name} was added before")


def try_job(job: Entry, command: list[str]) -> None:
    name = job.key.removeprefix("queue/todo/")
    with Lock(client, "queue/claim/" + name, CLAIM_SECONDS, timeout=0) as claim:
        if client.get(job.key) != job:  # another worker has finished it
            return
        status = subprocess.call([*command, job.text])
        client.transaction([Step(claim.key, etag=claim.fence),
                            Step(job.key, etag=job.etag, delete=True),
                            Step("queue/done/" + name, str(status), ttl=RESULT_SECONDS)])


def work(command: list[str]) -> None:
    while jobs := client.list("queue/todo/", limit=100):
        for job in jobs:
            try:
                try_job(job, command)
            except (LockTimeout, Conflict, Unavailable):
                pass  # the next listing shows whether the job remains
        time.sleep(0.5)


if len(sys.argv) == 4 and sys.argv[1] == "add":
    add(sys.argv[2], sys.argv[3])
elif len(sys.argv) > 2 and sys.argv[1] == "work":
    work(sys.argv[2:])
else:
    sys.exit(__doc__)
