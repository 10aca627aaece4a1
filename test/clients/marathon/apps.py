"""Runs the examples in the manual of the marathon package, in order. Arguments: the server and a token."""
import pathlib
import sys
import tempfile
import time

from marathon import MarathonClient, NotFoundError
from marathon.exceptions import ConflictError
from marathon.models import MarathonApp, MarathonConstraint, MarathonHealthCheck
from marathon.models.group import MarathonGroup

client = MarathonClient(sys.argv[1], auth_token=sys.argv[2])


def until(what, look, seconds=40):
    end = time.time() + seconds
    while time.time() < end:
        found = look()
        if found:
            return found
        time.sleep(0.1)
    raise SystemExit("waited in vain for: " + what)


def settled():
    return until("no deployment", lambda: not client.list_deployments())


# The first deployment lasts until this file exists.
folder = tempfile.TemporaryDirectory()
gate = pathlib.Path(folder.name, "serve")
SERVER = "until [ -e %s ]; do sleep 0.1; done; exec python3 -m http.server $PORT0 --bind $HOST" % gate

assert client.ping() == b"pong"
app = MarathonApp(
    cmd=SERVER,
    mem=16,
    cpus=0.1,
    instances=2,
    labels={"tier": "front"},
    env={"COLOUR": "blue"},
    constraints=[MarathonConstraint(field="hostname", operator="UNIQUE")],
    health_checks=[MarathonHealthCheck(path="/", protocol="HTTP", port_index=0, grace_period_seconds=5, interval_seconds=1)],
)
made = client.create_app("shop/web", app)
assert made.id == "/shop/web" and made.instances == 2 and made.deployments, made
try:
    client.create_app("shop/web", app)
    raise SystemExit("an app is created twice")
except ConflictError:
    pass
try:
    client.scale_app("shop/web", instances=3)
    raise SystemExit("an app that is being deployed is not locked")
except ConflictError as error:
    assert "locked by one or more deployments" in error.error_message, error.error_message
gate.touch()
settled()

tasks = until("two healthy tasks", lambda: len(client.list_tasks("shop/web")) == 2 and client.list_tasks("shop/web"))
assert len({task.host for task in tasks}) == 2, "each on a node of its own"
assert tasks[0].health_check_results[0].alive
assert [each.id for each in client.list_apps(label="tier==front")] == ["/shop/web"]
assert client.list_apps(label="tier!=front") == []
assert client.get_app("shop/web").tasks_healthy == 2
endpoints = client.list_endpoints()
assert len(endpoints) == 2 and endpoints[0].task_port, endpoints

first = client.get_app("shop/web").version
client.scale_app("shop/web", instances=3)
settled()
assert len(client.list_tasks("shop/web")) == 3
client.scale_app("shop/web", delta=-1)
settled()
assert client.get_app("shop/web").instances == 2
answer = client.update_app("shop/web", MarathonApp(env={"COLOUR": "red"}))
assert answer["version"] == client.get_app("shop/web").version, answer
settled()
assert client.get_app("shop/web").env == {"COLOUR": "red"}
versions = client.list_versions("shop/web")
assert len(versions) >= 2, versions
assert client.get_version("shop/web", versions[-1]).env == {"COLOUR": "blue"}
client.rollback_app("shop/web", versions[-1])
settled()
assert client.get_app("shop/web").env == {"COLOUR": "blue"}

client.restart_app("shop/web")
settled()
killed = client.kill_task("shop/web", client.list_tasks("shop/web")[0].id)
assert killed.app_id == "/shop/web"
until("another task", lambda: killed.id not in [t.id for t in client.list_tasks("shop/web")] and len(client.list_tasks("shop/web")) == 2)
settled()
client.kill_given_tasks([client.list_tasks("shop/web")[0].id], scale=True)
settled()
assert client.get_app("shop/web").instances == 1

group = MarathonGroup(id="/shop2", apps=[MarathonApp(id="db", cmd="sleep 1000", mem=16, cpus=0.1), MarathonApp(id="api", cmd="sleep 1000", mem=16, cpus=0.1, dependencies=["/shop2/db"])])
client.create_group(group)
settled()
assert sorted(each.id for each in client.get_group("shop2").apps) == ["/shop2/api", "/shop2/db"]
assert "/shop2" in [each.id for each in client.get_group("/").groups]
client.scale_group("shop2", 2)
settled()
assert [each.instances for each in client.get_group("shop2").apps] == [2, 2]
client.delete_group("shop2")
settled()
assert client.get_info().name == "marathon"
assert client.get_metrics()["gauges"]["marathon.apps.active.gauge"]["value"] >= 1
assert client.list_event_subscriptions() == []
assert client.get_leader()["leader"]
assert client.list_queue() == []
client.delete_app("shop/web", force=True)
settled()
try:
    client.get_app("shop/web")
    raise SystemExit("a removed app is still there")
except NotFoundError:
    pass
print("all done")
