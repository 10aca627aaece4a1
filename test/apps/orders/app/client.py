"""Makes every kind of call over TLS, and prints the results as JSON. Arguments: the address, and the file of the trusted CA."""
import json
import queue
import sys
from pathlib import Path

import grpc
from orders_pb2 import Order, Query
from orders_pb2_grpc import OrdersStub

TIMEOUT = 60
MEGABYTE = bytes(range(256)) * 4096

address, ca_file = sys.argv[1:]
orders = OrdersStub(grpc.secure_channel(address, grpc.ssl_channel_credentials(Path(ca_file).read_bytes())))


def unary():
    order, call = orders.Get.with_call(Query(id=2), metadata=[("customer", "ada")], timeout=TIMEOUT)
    yield from (order.item, dict(call.initial_metadata())["customer"], dict(call.trailing_metadata())["cost"])


def not_found():
    call = orders.Get.future(Query(id=7), timeout=TIMEOUT)
    yield dict(call.trailing_metadata()).get("missing-bin", b"").hex()
    call.result()


def unimplemented():
    yield orders.Refund(Query(id=1), timeout=TIMEOUT).item


def server_stream():
    yield from (order.item for order in orders.List(Query(count=3), timeout=TIMEOUT))


def empty_stream():
    yield from (order.item for order in orders.List(Query(count=0), timeout=TIMEOUT))


def failing_stream():
    yield from (order.item for order in orders.List(Query(count=4), timeout=TIMEOUT))


def client_stream():
    summary = orders.Import((Order(item="tea", attachment=MEGABYTE) for _ in range(8)), timeout=TIMEOUT)
    yield from (summary.count, summary.bytes)


def rejected_client_stream():
    yield orders.Import(iter([Order(item="tea"), Order()]), timeout=TIMEOUT).count


def bidirectional_stream():
    outbox = queue.Queue()
    confirmations = orders.Confirm(iter(outbox.get, None), timeout=TIMEOUT)
    for item in ("tea", "bread"):
        outbox.put(Order(item=item, attachment=MEGABYTE))
        confirmation = next(confirmations)
        yield from (confirmation.item, confirmation.attachment == MEGABYTE)
    outbox.put(None)
    yield len(list(confirmations))


def cancelled_stream():
    watch = orders.Watch(Query())
    yield next(watch).item
    watch.cancel()
    yield orders.AwaitWatchers(Query(), timeout=TIMEOUT).count


def observe(call):
    results = []
    try:
        for result in call():
            results.append(result)
    except grpc.RpcError as error:
        results.append(f"{error.code().name}: {error.details()}")
    return results


CALLS = [
    unary, not_found, unimplemented, server_stream, empty_stream, failing_stream,
    client_stream, rejected_client_stream, bidirectional_stream, cancelled_stream,
]
print(json.dumps({call.__name__: observe(call) for call in CALLS}))
