"""Fails unless the service at the given address returns an order."""
import sys

import grpc
from orders_pb2 import Query
from orders_pb2_grpc import OrdersStub

OrdersStub(grpc.insecure_channel(sys.argv[1])).Get(Query(id=1), timeout=5)
