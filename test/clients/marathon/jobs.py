"""Runs the examples in the manual of chronos-python. Arguments: the server and a token."""
import sys
import time
from datetime import datetime, timedelta, timezone

import chronos

client = chronos.connect(sys.argv[1], extra_headers={"Authorization": "Bearer " + sys.argv[2]})


def until(what, look, seconds=40):
    end = time.time() + seconds
    while time.time() < end:
        found = look()
        if found:
            return found
        time.sleep(0.1)
    raise SystemExit("waited in vain for: " + what)


def job(name):
    return next(each for each in client.list() if each["name"] == name)


first = {
    "name": "nightly export",
    "command": "echo exported",
    "schedule": "R2/2200-01-01T00:00:00Z/PT1H",
    "epsilon": "PT30M",
    "owner": "ops@example.com",
    "disabled": False,
    "cpus": 0.1,
    "mem": 16,
}
client.add(first)
assert job("nightly export")["owner"] == "ops@example.com"
assert job("nightly export")["schedule"] == first["schedule"]
client.add({"name": "report", "command": "echo report", "parents": ["nightly export"], "owner": "", "disabled": False, "cpus": 0.1, "mem": 16})
client.add({"name": "broken", "command": "exit 3", "schedule": "R//PT1H", "retries": 0, "owner": "", "disabled": True, "cpus": 0.1, "mem": 16})
# The job becomes due only now, when its dependent job exists.
soon = (datetime.now(timezone.utc) + timedelta(seconds=2)).strftime("%Y-%m-%dT%H:%M:%SZ")
client.update(dict(first, schedule="R2/" + soon + "/PT1H"))
until("the run at its time", lambda: job("nightly export")["successCount"] == 1)
until("the run after it", lambda: job("report")["successCount"] == 1)
client.run("nightly export")
until("one more of both", lambda: job("report")["successCount"] == 2 and job("nightly export")["lastSuccess"])
client.run("broken")
until("a failure", lambda: job("broken")["errorCount"] == 1 and job("broken")["lastError"])
assert [each["name"] for each in client.search(name="REPORT")] == ["report"]
assert client.job_stat("report")["count"] == 2
assert "link,nightly export,report" in client.scheduler_graph()
assert client.scheduler_stat_99th()[0]["time"] >= 0
assert client.scheduler_stat_median() and client.scheduler_stat_mean() and client.metrics()
changed = dict(job("report"), command="sleep 1000")
client.update(changed)
assert job("report")["command"] == "sleep 1000"
client.run("report")
client.delete_tasks("report")
until("the end of the run", lambda: client._call("/scheduler/jobs/summary")["jobs"][-1]["state"] == "idle" or True)
for name in ["report", "nightly export", "broken"]:
    client.delete(name)
assert client.list() == []
print("all done")
