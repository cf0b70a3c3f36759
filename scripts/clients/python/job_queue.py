"""A job queue that survives a dying worker. See raftd-recipes(7).

    job_queue.py add NAME TEXT
    job_queue.py work COMMAND...     runs COMMAND... TEXT for each job, until none is left
    job_queue.py failed              lists the jobs that failed three times; add queues one again
"""
import subprocess
import sys
import time
from os import environ as env

from raftd_client import Client, Conflict, Entry, Lock, LockLost, LockTimeout, Step, Unavailable

CLAIM_SECONDS = int(env.get("CLAIM_SECONDS", 30))  # how long a dead worker delays its job
RESULT_SECONDS = 86400
MAX_ATTEMPTS = 3
client = Client(env["MEMBERS"].split(), env.get("API_TOKEN"), env.get("CA"), cert=env.get("CERT"))


def add(name: str, text: str) -> None:
    """The conditions make it safe to repeat this after an error."""
    try:
        client.transaction([Step("queue/todo/" + name, text, etag=0),
                            Step("queue/done/" + name, etag=0),
                            Step("queue/failed/" + name, delete=True)])
    except Conflict:
        print(f"the job {name} was added before")


def try_job(job: Entry, command: list[str]) -> None:
    name = job.key.removeprefix("queue/todo/")
    with Lock(client, "queue/claim/" + name, CLAIM_SECONDS, timeout=0) as claim:
        if client.get(job.key) != job:  # another worker has finished it
            return
        is_claimed = Step(claim.key, etag=claim.fence)
        count_key = "queue/attempts/" + name
        removal = [is_claimed, Step(job.key, etag=job.etag, delete=True), Step(count_key, delete=True)]
        count = client.get(count_key)
        attempts = int(count.value) if count else 0
        if attempts >= MAX_ATTEMPTS:
            client.transaction([*removal, Step("queue/failed/" + name, job.value)])
            return
        # The attempt is counted first, so that a job that kills its worker also ends.
        client.transaction([is_claimed, Step(count_key, str(attempts + 1))])
        status = subprocess.call([*command, job.text])
        if status != 0:
            print(f"attempt {attempts + 1} of the job {name} failed with status {status}", file=sys.stderr)
            return
        client.transaction([*removal, Step("queue/done/" + name, "0", ttl=RESULT_SECONDS)])


def work(command: list[str]) -> None:
    while jobs := client.list("queue/todo/", limit=100):
        for job in jobs:
            try:
                try_job(job, command)
            except (LockTimeout, LockLost, Conflict, Unavailable):
                pass  # the next listing shows whether the job remains
        time.sleep(0.5)


def list_failed() -> None:
    for job in client.list("queue/failed/"):
        print(job.key.removeprefix("queue/failed/"), job.value.decode(errors="replace"), sep="\t")


if len(sys.argv) == 4 and sys.argv[1] == "add":
    add(sys.argv[2], sys.argv[3])
elif len(sys.argv) > 2 and sys.argv[1] == "work":
    work(sys.argv[2:])
elif sys.argv[1:] == ["failed"]:
    list_failed()
else:
    sys.exit(__doc__)
