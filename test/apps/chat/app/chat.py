"""A chat room on the library websockets. Text goes to everybody, and a file is echoed to its sender."""
import asyncio
import os
import signal
from http import HTTPStatus
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import websockets

PUBLIC = Path(__file__).parent / "public"
FILES = {"/": ("index.html", "text/html"), "/chat.js": ("chat.js", "text/javascript")}
RELEASE = os.environ["RELEASE"]
members = set()


async def serve_file(path, headers):
    path = urlsplit(path).path
    if path == "/room":
        return None
    if path not in FILES:
        return HTTPStatus.NOT_FOUND, [], b"not found\n"
    name, content_type = FILES[path]
    return HTTPStatus.OK, [("Content-Type", content_type)], (PUBLIC / name).read_bytes()


async def join(socket):
    headers = socket.request_headers
    if headers["Origin"] != f"{headers['X-Forwarded-Proto'].replace('ws', 'http')}://{headers['Host']}":
        return await socket.close(4403, "foreign origin")
    name = parse_qs(urlsplit(socket.path).query)["name"][0]
    print(f"{name} joined release {RELEASE}")
    members.add(socket)
    try:
        websockets.broadcast(members, f"{name} joined release {RELEASE}")
        async for message in socket:
            if isinstance(message, bytes):
                await socket.send(message)
            elif message == "/quit":
                await socket.close(4000, f"goodbye, {name}")
            else:
                websockets.broadcast(members, f"{name}: {message}")
    finally:
        members.remove(socket)
        websockets.broadcast(members, f"{name} left")


async def main():
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    options = {"process_request": serve_file, "subprotocols": ["chat.v1"], "max_size": 2**22}
    async with websockets.serve(join, "0.0.0.0", 8765, **options):
        await stopped.wait()


asyncio.run(main())
