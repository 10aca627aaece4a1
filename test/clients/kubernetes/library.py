"""Typical uses of the Kubernetes Python client, against one node. Prints a line for each step that worked."""

import json
import sys
import time

from kubernetes import client, config, watch
from kubernetes.stream import stream

name, image = sys.argv[1:]
config.load_kube_config()
apps, core = client.AppsV1Api(), client.CoreV1Api()

labels = {"app": name}
container = client.V1Container(name="main", image=image, command=["sleep", "100000"])
template = client.V1PodTemplateSpec(
    metadata=client.V1ObjectMeta(labels=labels),
    spec=client.V1PodSpec(containers=[container], termination_grace_period_seconds=0),
)
deployment = client.V1Deployment(
    metadata=client.V1ObjectMeta(name=name),
    spec=client.V1DeploymentSpec(
        replicas=1, selector=client.V1LabelSelector(match_labels=labels), template=template
    ),
)
created = apps.create_namespaced_deployment("default", deployment)
assert created.metadata.uid and created.spec.replicas == 1
print("created", flush=True)

for event in watch.Watch().stream(
    core.list_namespaced_pod, "default", label_selector=f"app={name}", timeout_seconds=60
):
    if event["object"].status.phase == "Running":
        break
print("watched", flush=True)

patched = apps.patch_namespaced_deployment(name, "default", {"spec": {"replicas": 2}})
assert patched.spec.replicas == 2 and patched.spec.template.spec.containers[0].image == image
print("patched", flush=True)

deadline = time.time() + 60
while True:
    pods = core.list_namespaced_pod("default", label_selector=f"app={name}").items
    running = [pod for pod in pods if pod.status.phase == "Running"]
    if len(running) == 2:
        break
    assert time.time() < deadline, [pod.status.phase for pod in pods]
    time.sleep(0.2)
print("listed", flush=True)

output = stream(
    core.connect_get_namespaced_pod_exec,
    running[0].metadata.name,
    "default",
    command=["sh", "-c", "echo out; echo err >&2"],
    stdout=True,
    stderr=True,
    stdin=False,
    tty=False,
)
assert sorted(output.split()) == ["err", "out"], output
print("executed", flush=True)

apps.delete_namespaced_deployment(name, "default")
try:
    apps.read_namespaced_deployment(name, "default")
    raise AssertionError("it is still there")
except client.ApiException as error:
    assert error.status == 404, error
    assert json.loads(error.body)["message"] == f'deployments.apps "{name}" not found', error
print("deleted", flush=True)
