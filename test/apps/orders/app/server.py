"""An order service on grpcio, with every kind of call."""
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
from orders_pb2 import Order, Summary
from orders_pb2_grpc import OrdersServicer, add_OrdersServicer_to_server

ITEMS = {1: "tea", 2: "Käse", 3: "bread"}


class Orders(OrdersServicer):
    def __init__(self):
        self.watches = []

    def Get(self, query, context):
        if query.id not in ITEMS:
            context.set_trailing_metadata([("missing-bin", bytes([0, query.id, 255]))])
            context.abort(grpc.StatusCode.NOT_FOUND, f"no order № {query.id}: 100 % sure")
        context.send_initial_metadata([("customer", dict(context.invocation_metadata()).get("customer", ""))])
        context.set_trailing_metadata([("cost", "1")])
        return Order(id=query.id, item=ITEMS[query.id])

    def List(self, query, context):
        for number in range(1, query.count + 1):
            if number not in ITEMS:
                context.abort(grpc.StatusCode.OUT_OF_RANGE, "no more orders")
            yield Order(id=number, item=ITEMS[number])

    def Import(self, orders, context):
        sizes = []
        for order in orders:
            if not order.item:
                context.abort(grpc.StatusCode.INVALID_ARGUMENT, "an order needs an item")
            sizes.append(len(order.attachment))
        return Summary(count=len(sizes), bytes=sum(sizes))

    def Confirm(self, orders, context):
        for order in orders:
            yield Order(id=order.id, item=f"confirmed {order.item}", attachment=order.attachment)

    def Watch(self, query, context):
        ended = threading.Event()
        context.add_callback(ended.set)
        self.watches.append(ended)
        yield Order(id=1, item=ITEMS[1])
        ended.wait()

    def AwaitWatchers(self, query, context):
        return Summary(count=sum(ended.wait(context.time_remaining()) for ended in self.watches))


server = grpc.server(ThreadPoolExecutor(8))
add_OrdersServicer_to_server(Orders(), server)
server.add_insecure_port("0.0.0.0:50051")
server.start()
signal.signal(signal.SIGTERM, lambda *_: server.stop(5))
server.wait_for_termination()
