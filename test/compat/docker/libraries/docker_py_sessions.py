"""Exec, attach, logs, stats and container links."""
from docker_py_notes import IMAGE, LOOP, client, note, until

BOTH = ["sh", "-c", "echo out; sleep 0.3; echo err >&2"]


def ended(exec_id):
    until(lambda: not client.api.exec_inspect(exec_id)["Running"])
    return client.api.exec_inspect(exec_id)["ExitCode"]


def all_from(socket):
    """Reads all that a server sends on a hijacked connection."""
    connection = getattr(socket, "_sock", socket)
    connection.settimeout(20)
    received = b""
    while piece := connection.recv(4096):
        received += piece
    return received


def said_to(box, text):
    """Sends stdin to a container, which exits on EOF. In a TTY, EOF is Ctrl-D instead of a half-close."""
    socket = box.attach_socket(params={"stdin": 1, "stdout": 1, "stderr": 1, "stream": 1})
    box.start()
    socket._sock.sendall(text)
    if b"\x04" not in text:
        socket._sock.shutdown(1)
    return all_from(socket)


def percent(stats):
    """Uses the same formula as typical scripts."""
    now, before = stats["cpu_stats"], stats["precpu_stats"]
    used = now["cpu_usage"]["total_usage"] - before["cpu_usage"]["total_usage"]
    return used / (now["system_cpu_usage"] - before["system_cpu_usage"]) * now["online_cpus"] * 100


def figures(stats):
    return {
        "cpu": percent(stats) > 0.5,
        "memory": 0 < stats["memory_stats"]["usage"] < stats["memory_stats"]["limit"],
        "cache": "stats" in stats["memory_stats"],
        "processes": stats["pids_stats"]["current"] > 0,
        "blocks": "io_service_bytes_recursive" in stats["blkio_stats"],
        "network": {name: sorted(each) for name, each in stats["networks"].items()},
        "time": stats["read"] > stats["preread"],
    }


def streams():
    api = client.api
    busy = client.containers.run(IMAGE, ["sh", "-c", "while :; do :; done"], detach=True, name="busy")
    for created in (False, True):
        for started in (False, True):
            command = api.exec_create("busy", BOTH, tty=created)["Id"]
            note(f"exec, tty {created}, {started}", lambda: api.exec_start(command, tty=started))
            command = api.exec_create("busy", BOTH, tty=created)["Id"]
            note(f"exec socket, tty {created}, {started}", lambda: all_from(api.exec_start(command, tty=started, socket=True)))
            command = api.exec_create("busy", BOTH, tty=created)["Id"]
            note(f"exec detached, tty {created}, {started}", lambda: (api.exec_start(command, tty=started, detach=True), ended(command)))
    command = api.exec_create("busy", BOTH, stdout=False)["Id"]
    note("exec, only errors", lambda: api.exec_start(command, demux=True))
    note("exec, again", lambda: api.exec_start(command))
    note("exec stream", lambda: list(busy.exec_run(BOTH, stream=True, demux=True).output))
    note("exec, missing", lambda: busy.exec_run("nosuch").exit_code)
    note("exec detached, missing", lambda: tuple(busy.exec_run("nosuch", detach=True)))
    note("exec, no folder", lambda: busy.exec_run("ls", workdir="/nosuch").exit_code)
    note("exec, no user", lambda: busy.exec_run("ls", user="nosuch").exit_code)
    command = api.exec_create("busy", "cat", stdin=True)["Id"]
    socket = api.exec_start(command, socket=True)
    socket._sock.sendall(b"some input")
    socket._sock.shutdown(1)
    note("exec with input", lambda: (all_from(socket), ended(command)))
    frames = busy.stats(decode=True)
    next(frames)
    note("stats", lambda: figures(next(frames)))
    note("stats, once", lambda: figures(busy.stats(stream=False)))
    busy.kill()
    busy.wait()
    note("stats, stopped", lambda: busy.stats(stream=False))
    note("exec, stopped", lambda: busy.exec_run("ls"))
    busy.remove()
    for tty in (False, True):
        cat = client.containers.create(IMAGE, "cat", name="cat", stdin_open=True, tty=tty)
        note(f"attach, tty {tty}", lambda: said_to(cat, b"hello\n\x04" if tty else b"hello\n"))
        cat.remove(force=True)
    both = client.containers.run(IMAGE, BOTH, detach=True, name="both")
    until(lambda: b"err" in both.logs())
    note("logs, errors", lambda: both.logs(stdout=False))
    note("logs, tail", lambda: both.logs(tail=1))
    note("logs, timestamps", lambda: len(both.logs(timestamps=True).splitlines()))
    note("logs, until", lambda: both.logs(until=1))
    note("logs, followed", lambda: list(both.logs(stream=True, follow=True, stderr=False)))
    note("wait", both.wait)
    both.remove()


def links():
    api = client.api
    db = client.containers.run(IMAGE, LOOP, detach=True, name="db", environment={"USER_NAME": "me"}, ports={"5432/tcp": None, "5433/tcp": None})
    web = client.containers.create(IMAGE, LOOP, name="web", links={"db": "data-base"})
    note("links", lambda: web.attrs["HostConfig"]["Links"])
    note("start", web.start)
    note("names", lambda: sorted(api.containers(filters={"name": "db"})[0]["Names"]))
    variables = lambda: sorted(line for line in web.exec_run("env").output.decode().split("\n") if line.startswith("DATA_BASE"))
    note("variables", variables)
    note("other name", lambda: web.exec_run("ping -c1 -w5 data-base").exit_code)
    note("remove the usual name", lambda: api.remove_container("db", link=True))
    note("remove the link", lambda: api.remove_container("web/data-base", link=True))
    note("links, removed", lambda: web.reload() or web.attrs["HostConfig"]["Links"])
    web.remove(force=True)
    note("missing", lambda: client.containers.run(IMAGE, "true", links={"nosuch": "x"}))
    db.kill()
    db.wait()
    note("stopped", lambda: client.containers.run(IMAGE, "true", name="late", links={"db": "db"}))
    note("stopped, removed", lambda: client.containers.get("late").remove())
    db.start()
    lan = client.networks.create("links")
    lan.connect(db)
    endpoint = {"links": api.create_endpoint_config(links={"db": "store"})}
    host = api.create_host_config(network_mode="links")
    made = api.create_container(IMAGE, LOOP, name="inner", networking_config=api.create_networking_config(endpoint), host_config=host)
    inner = client.containers.get(made["Id"])
    inner.start()
    note("in a network", lambda: inner.exec_run("ping -c1 -w5 store").exit_code)
    note("variables in a network", lambda: b"STORE" in inner.exec_run("env").output)
    for each in (inner, db):
        each.remove(force=True)
    lan.remove()
