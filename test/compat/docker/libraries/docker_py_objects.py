"""Volumes, networks and services with all their settings."""
from docker import types
from docker_py_notes import IMAGE, LOOP, changed, client, note, remove_all, until


def volumes():
    """The attributes of network and volume objects, and their use by a container."""
    data = client.volumes.create("settings", labels={"app": "shop"})
    note("volume", lambda: {**data.attrs, "CreatedAt": None})
    note("volume again", lambda: client.volumes.create("settings").name)
    note("volume, unnamed", lambda: len(client.volumes.create().name))
    note("volume, other driver", lambda: client.volumes.create("far", driver="nosuch"))
    note("volume, wrong name", lambda: client.volumes.create("a/b"))
    note("filters", lambda: [one.name for one in client.volumes.list(filters={"label": "app=shop", "dangling": True})])
    mounts = [
        types.Mount("/settings", "settings"),
        types.Mount("/read", "settings", read_only=True),
        types.Mount("/memory", None, type="tmpfs", tmpfs_size=65536),
        types.Mount("/own", None),
    ]
    writer = client.containers.run(IMAGE, LOOP, detach=True, name="writer", mounts=mounts)
    note("mounts", lambda: sorted((each["Type"], each["Destination"], each["RW"]) for each in writer.attrs["Mounts"]))
    note("write", lambda: writer.exec_run("sh -c 'echo 1 > /settings/a; cat /read/a'").output)
    note("write, read only", lambda: writer.exec_run("touch /read/b").exit_code)
    note("in memory", lambda: writer.exec_run("grep -c /memory /proc/mounts").output)
    files = client.containers.create(IMAGE, name="files", volumes=["settings:/settings"])
    reader = lambda **more: client.containers.run(IMAGE, "sh -c 'ls /settings; touch /settings/c'", remove=True, **more)
    note("volumes_from", lambda: reader(volumes_from=["files"]))
    note("volumes_from, read only", lambda: reader(volumes_from=["files:ro"]))
    note("volumes as a list", lambda: reader(volumes=["settings:/settings:ro"]))
    files.remove()
    note("bind, missing", lambda: client.containers.run(IMAGE, "true", mounts=[types.Mount("/x", "/nosuch", type="bind")]))
    note("volume, used", data.remove)
    note("volume, used, forced", lambda: data.remove(force=True))
    writer.remove(force=True, v=True)
    note("volume, removed", data.remove)
    note("volume, again removed", data.remove)
    pool = types.IPAMPool(subnet="10.123.0.0/24", gateway="10.123.0.1")
    lan = client.networks.create("inside", internal=True, attachable=True, ipam=types.IPAMConfig(pool_configs=[pool]), options={"a": "b"})
    note("network", lambda: {**lan.attrs, "Created": None, "Id": None})
    note("network again", lambda: client.networks.create("inside", check_duplicate=True))
    note("network, other driver", lambda: client.networks.create("other", driver="nosuch"))
    note("network, no subnet", lambda: client.networks.create("other", ipam=types.IPAMConfig(pool_configs=[types.IPAMPool(subnet="nothing")])))
    one = client.containers.run(IMAGE, LOOP, detach=True, name="one-inside", network="inside", hostname="host-one")
    two = client.containers.create(IMAGE, LOOP, name="two-inside", network_mode="none")
    note("networks of one", lambda: sorted(one.attrs["NetworkSettings"]["Networks"]))
    note("name of one", lambda: one.exec_run("hostname").output)
    note("connect, none", lambda: lan.connect(two))
    note("connect, again", lambda: lan.connect(one))
    note("connect, missing", lambda: lan.connect("nosuch"))
    note("disconnect, missing", lambda: lan.disconnect("nosuch"))
    note("network, used", lan.remove)
    note("network list, greedy", lambda: [sorted(each.name for each in found.containers) for found in client.networks.list(["inside"], greedy=True)])
    for each in (one, two):
        each.remove(force=True)
    note("network, removed", lan.remove)
    note("network, again removed", lan.remove)


def services():
    client.networks.create("mesh", driver="overlay")
    update = types.UpdateConfig(parallelism=2, delay=1, order="start-first", failure_action="rollback")
    back = types.RollbackConfig(parallelism=1, order="stop-first")
    web = client.services.create(
        IMAGE,
        command=LOOP,
        name="front",
        env=["A=1"],
        labels={"tier": "front"},
        container_labels={"of": "container"},
        networks=["mesh"],
        endpoint_spec=types.EndpointSpec(ports={18080: 80}),
        mounts=["front-data:/data:rw"],
        resources=types.Resources(mem_limit=64 << 20, mem_reservation=16 << 20),
        restart_policy=types.RestartPolicy(condition="on-failure", max_attempts=3),
        update_config=update,
        rollback_config=back,
        healthcheck=types.Healthcheck(test=["CMD", "true"], interval=10**9),
        constraints=["node.labels.nosuch!=a"],
        stop_grace_period=1,
        hostname="front-{{.Task.Slot}}",
        user="0",
        workdir="/tmp",
        init=True,
        cap_add=["NET_ADMIN"],
    )
    spec = lambda: web.reload() or web.attrs["Spec"]
    note("service", lambda: {key: value for key, value in spec().items() if key != "TaskTemplate"})
    note("task template", lambda: {key: value for key, value in spec()["TaskTemplate"].items() if key != "Networks"})
    running = lambda: [task for task in web.tasks({"desired-state": "running"}) if task["Status"]["State"] == "running"]
    note("runs", lambda: until(lambda: len(running()) == 1))
    note("task", lambda: sorted(running()[0]))
    note("filters", lambda: [one.name for one in client.services.list(filters={"label": "tier=front", "mode": "replicated"})])
    note("status", lambda: client.services.list(filters={"name": "front"}, status=True)[0].attrs["ServiceStatus"]["DesiredTasks"])
    note("update, image", lambda: changed(web, lambda: web.update(image=IMAGE, env=["A=2"], fetch_current_spec=True)))
    note("after the update", lambda: [spec()["Labels"], spec()["TaskTemplate"]["ContainerSpec"]["Env"], spec()["UpdateConfig"]["Order"]])
    note("scale", lambda: changed(web, lambda: web.scale(3)) and spec()["Mode"])
    note("scales", lambda: until(lambda: len(running()) == 3))
    note("create again", lambda: client.services.create(IMAGE, name="front"))
    everywhere = client.services.create(IMAGE, command=LOOP, name="all", mode=types.ServiceMode("global"))
    note("scale, global", lambda: changed(everywhere, lambda: everywhere.scale(2)))
    note("job", lambda: client.services.create(IMAGE, command=["true"], name="job", mode=types.ServiceMode("replicated-job", 1, concurrency=1)).attrs["Spec"]["Mode"])
    for name in ("front", "all", "job"):
        note(f"remove {name}", lambda: client.services.get(name).remove())
    note("get, removed", lambda: client.services.get("front"))
    note("remove network", lambda: until(lambda: remove_all(*client.networks.list(["mesh"]))))
