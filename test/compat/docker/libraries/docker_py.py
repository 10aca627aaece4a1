"""Calls the methods of docker-py 7 on DOCKER_HOST, and prints each result as a line of JSON. The argument selects one part."""
import io
import sys
import tarfile
import time

from docker import types

sys.dont_write_bytecode = True
from docker_py_notes import IMAGE, LOOP, TICK, changed, client, note, remove_all, until
from docker_py_objects import services, volumes
from docker_py_sessions import links, streams


def archive(name, text):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as tar:
        info = tarfile.TarInfo(name)
        info.size = len(text)
        tar.addfile(info, io.BytesIO(text.encode()))
    return content.getvalue()


def containers():
    box = client.containers.create(IMAGE, LOOP, name="box", labels={"app": "shop"}, mem_limit="64m", ports={"80/tcp": None})
    note("create, name taken", lambda: client.containers.create(IMAGE, LOOP, name="box"))
    note("status, created", lambda: (box.status, box.name, box.labels, box.image.tags))
    note("start", box.start)
    note("logs", lambda: until(lambda: b"ready" in box.logs()))
    note("reload", lambda: box.reload() or box.status)
    note("list", lambda: [one.name for one in client.containers.list(filters={"label": "app=shop"})])
    note("list, sparse", lambda: len(client.containers.list(all=True, sparse=True, filters={"name": "box"})))
    note("exec_run", lambda: tuple(box.exec_run("sh -c 'echo hi; exit 2'")))
    note("exec_run, demux", lambda: tuple(box.exec_run("sh -c 'echo a; echo b >&2'", demux=True)))
    note("exec_run, environment", lambda: tuple(box.exec_run("sh -c 'echo $A'", environment={"A": "1"}, user="0", workdir="/tmp")))
    note("put_archive", lambda: box.put_archive("/tmp", archive("greeting", "hello")))
    note("get_archive", lambda: [box.get_archive("/tmp/greeting")[1][key] for key in ("name", "size", "linkTarget")])
    note("diff", box.diff)
    note("top", lambda: box.top(ps_args="-o pid,comm")["Titles"])
    note("stats", lambda: sorted(box.stats(stream=False)))
    note("export", lambda: len(next(iter(box.export()))) > 0)
    note("update", lambda: box.update(mem_limit="32m", memswap_limit="64m"))
    note("rename", lambda: box.rename("case"))
    note("pause", lambda: box.pause() or box.reload() or box.status)
    note("attach, paused", lambda: box.attach(logs=True))
    note("unpause", lambda: box.unpause() or box.reload() or box.status)
    note("resize", lambda: box.resize(20, 70))
    note("restart", lambda: box.restart(timeout=1))
    note("kill", lambda: until(lambda: box.logs().count(b"ready") == 2) and (box.kill(signal="TERM") or box.wait()))
    note("stop, stopped", box.stop)
    note("attach, stopped", lambda: box.attach().decode())
    note("commit", lambda: box.commit("case", "2").tags)
    note("remove", lambda: box.remove(v=True))
    note("get, removed", lambda: client.containers.get("case"))
    note("run", lambda: client.containers.run(IMAGE, "echo done", remove=True))
    note("run, fails", lambda: client.containers.run(IMAGE, "sh -c 'echo no >&2; exit 3'", remove=True))
    note("run, detached", lambda: client.containers.run(IMAGE, TICK, detach=True, name="far").name)
    note("attach", lambda: b"tick" in next(client.containers.get("far").attach(stream=True)))
    note("attach_socket", lambda: client.containers.get("far").attach_socket(params={"stdout": 1, "stream": 1}).close())
    note("health", lambda: client.containers.get("far").health)
    note("remove, running", lambda: client.containers.get("far").remove())
    note("remove, forced", lambda: client.containers.get("far").remove(force=True))
    client.containers.create(IMAGE, labels={"app": "unused"})
    note("prune", lambda: client.containers.prune({"label": "app=unused"}))


def images():
    files = io.BytesIO(f"FROM {IMAGE}\nRUN echo built > /made\n".encode())
    note("build", lambda: client.images.build(fileobj=files, tag="made:1", rm=True)[0].tags)
    note("get", lambda: client.images.get("made:1").attrs)
    note("history", lambda: [layer["CreatedBy"] for layer in client.images.get("made:1").history()])
    note("tag", lambda: client.images.get("made:1").tag("other", "two"))
    note("list", lambda: [sorted(image.tags) for image in client.images.list("made")])
    saved = b"".join(client.images.get("made:1").save(named=True))
    note("remove", lambda: client.images.remove("made:1"))
    note("load", lambda: [image.tags for image in client.images.load(saved)])
    note("pull", lambda: client.images.pull("localhost:1/nothing", tag="1"))
    note("get_registry_data", lambda: client.images.get_registry_data("localhost:1/nothing"))
    note("push", lambda: [line.get("error") is not None for line in client.images.push("localhost:1/made", stream=True, decode=True)][-1:])
    note("search", lambda: client.images.search("nothing"))
    note("prune_builds", lambda: sorted(client.images.prune_builds()))
    note("get, missing", lambda: client.images.get("nowhere:1"))
    note("prune", lambda: client.images.prune({"dangling": True}))
    for name in ("made:1", "other:two", "case:2"):
        note(f"remove {name}", lambda: client.images.remove(name))


def networks_and_volumes():
    network = client.networks.create("lan", driver="bridge", labels={"a": "b"})
    volume = client.volumes.create("data", labels={"a": "b"})
    note("list networks", lambda: [one.name for one in client.networks.list(names=["lan"])])
    note("list volumes", lambda: [one.name for one in client.volumes.list(filters={"name": "data"})])
    one = client.containers.run(IMAGE, LOOP, detach=True, name="one", network="lan", volumes={"data": {"bind": "/data"}})
    two = client.containers.run(IMAGE, LOOP, detach=True, name="two")
    note("connect", lambda: network.connect(two, aliases=["second"]))
    note("find by name", lambda: one.exec_run("ping -c1 -w5 second").exit_code)
    note("containers of the network", lambda: network.reload() or sorted(each.name for each in network.containers))
    note("mounts", lambda: one.reload() or one.attrs["Mounts"])
    note("volume remove, used", volume.remove)
    note("disconnect", lambda: network.disconnect(two))
    for each in (one, two):
        each.remove(force=True)
    note("network remove", network.remove)
    note("volume remove", volume.remove)
    note("network get, removed", lambda: client.networks.get("lan"))
    note("volume get, removed", lambda: client.volumes.get("data"))
    note("prune", lambda: [client.networks.prune(), client.volumes.prune()])


def swarm():
    note("nodes", lambda: any(node.attrs["Spec"]["Role"] == "manager" for node in client.nodes.list()))
    note("swarm attributes", lambda: client.swarm.reload() and sorted(client.swarm.attrs))
    note("node update", lambda: [node.update({**node.attrs["Spec"], "Labels": {"disk": "ssd"}}) for node in client.nodes.list()[:1]])
    note("get_unlock_key", lambda: client.swarm.get_unlock_key())
    note("update", lambda: client.swarm.update(rotate_worker_token=True))
    note("leave", lambda: client.swarm.leave())
    secret = client.secrets.create(name="key", data=b"sesame", labels={"a": "b"})
    config = client.configs.create(name="settings", data=b"a=1")
    note("secrets", lambda: [one.name for one in client.secrets.list()])
    note("configs", lambda: [one.name for one in client.configs.list()])
    files = [types.SecretReference(secret.id, "key")]
    settings = [types.ConfigReference(config.id, "settings", filename="/settings")]
    web = client.services.create(IMAGE, command=LOOP, name="web", mode=types.ServiceMode("replicated", 2), secrets=files, configs=settings)
    running = lambda: [task for task in web.tasks({"desired-state": "running"}) if task["Status"]["State"] == "running"]
    note("tasks", lambda: until(lambda: len(running()) == 2))
    note("service logs", lambda: until(lambda: b"ready" in b"".join(web.logs(stdout=True))))
    note("scale", lambda: changed(web, lambda: web.scale(1)))
    note("update", lambda: changed(web, lambda: web.update(labels={"c": "d"})))
    note("service attributes", lambda: web.reload() or web.attrs["Spec"]["Labels"])
    note("force_update", lambda: changed(web, web.force_update))
    note("secret remove, used", secret.remove)
    note("service remove", web.remove)
    note("remove", lambda: until(lambda: remove_all(secret, config)))


def server():
    note("ping", client.ping)
    note("version", lambda: sorted(client.version()))
    note("info", lambda: sorted(client.info()))
    note("login", lambda: client.login("a", "b", registry="localhost:1"))
    note("plugins", client.plugins.list)
    note("df", lambda: sorted(client.df()))
    since = int(time.time()) - 1
    note("run", lambda: client.containers.run(IMAGE, "true", name="brief", remove=True))
    events = lambda: client.events(since=since, until=int(time.time()) + 1, filters={"container": "brief"}, decode=True)
    note("events", lambda: [event["Action"] for event in events()])


PARTS = {
    "server": server,
    "containers": containers,
    "streams": streams,
    "links": links,
    "volumes": volumes,
    "services": services,
    "images": images,
    "networks": networks_and_volumes,
    "swarm": swarm,
}
note("all", PARTS[sys.argv[1]])
