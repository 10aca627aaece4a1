"""Shared by all parts of docker_py.py: the client, the test image, and functions that record and await results."""
import json
import time

import docker
from docker import errors

IMAGE = "busybox:latest"
LOOP = ["sh", "-c", 'trap "exit 3" TERM; echo ready; while :; do sleep 0.1; done']
TICK = ["sh", "-c", "while :; do echo tick; sleep 0.1; done"]

# The newest version of the real engine. A cluster serves later ones, too.
client = docker.from_env(timeout=60, version="1.41")


def note(step, act):
    try:
        line = {"step": step, "result": act()}
    except errors.APIError as thrown:
        line = {"step": step, "error": {"status": thrown.status_code, "message": thrown.explanation}}
    except Exception as thrown:  # The library's own errors are a result, too.
        line = {"step": step, "error": {"status": None, "message": f"{type(thrown).__name__}: {thrown}"}}
    print(json.dumps(line, default=lambda value: value.decode(errors="replace")), flush=True)


def until(is_so):
    for _ in range(300):
        if is_so():
            return True
        time.sleep(0.1)
    return False


def changed(service, act):
    """An engine modifies a service shortly after each update, so a version that was just read may be stale."""
    while True:
        service.reload()
        try:
            return act()
        except errors.APIError as thrown:
            if "out of sequence" not in thrown.explanation:
                raise


def remove_all(*objects):
    try:
        for one in objects:
            one.remove()
        return True
    except errors.NotFound:
        return True
    except errors.APIError:
        return False
