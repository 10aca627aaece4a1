"""The health check. The image has no curl."""
import http.client
import sys

try:
    connection = http.client.HTTPConnection("127.0.0.1", 8000, timeout=10)
    connection.request("GET", "/health")
    status = connection.getresponse().status
except OSError as error:
    sys.exit(str(error))
if status != 200:
    sys.exit(f"HTTP status {status}")
