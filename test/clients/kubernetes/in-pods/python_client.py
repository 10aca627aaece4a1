"""Runs in a pod, with the in-cluster configuration of the Python client. Prints the pods that it can list, or the error."""

import json

from kubernetes import client, config

config.load_incluster_config()
try:
    print(*(pod.metadata.name for pod in client.CoreV1Api().list_namespaced_pod("default").items))
except client.ApiException as error:
    print(error.status, json.loads(error.body)["message"])
