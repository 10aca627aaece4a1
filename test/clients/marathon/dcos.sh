#!/bin/sh
# Runs the examples in the manual of `dcos marathon`. $1 is the program. The settings are in the environment.
set -eu
marathon() { "$DCOS" marathon "$@"; }
settle() {
  for _ in $(seq 300); do
    marathon deployment list >/dev/null 2>&1 || return 0
    sleep 0.1
  done
  echo "deployments do not end" >&2
  exit 1
}
DCOS=$1
cat > app.json <<'JSON'
{ "id": "/tools/clock", "cmd": "while true; do date; sleep 1; done", "cpus": 0.1, "mem": 16, "instances": 1 }
JSON
cat > group.json <<'JSON'
{ "id": "/fleet", "apps": [{ "id": "/fleet/one", "cmd": "sleep 1000", "cpus": 0.1, "mem": 16 }] }
JSON
cat > pod.json <<'JSON'
{ "id": "/pair", "scaling": { "kind": "fixed", "instances": 1 }, "containers": [
  { "name": "a", "exec": { "command": { "shell": "sleep 1000" } }, "resources": { "cpus": 0.1, "mem": 16 } },
  { "name": "b", "exec": { "command": { "shell": "sleep 1000" } }, "resources": { "cpus": 0.1, "mem": 16 } } ] }
JSON
marathon ping --once
marathon about | grep '"name": "marathon"'
marathon app add app.json | grep 'Created deployment'
settle
marathon app list | grep /tools/clock
marathon app show /tools/clock | grep '"tasksRunning": 1'
marathon app update /tools/clock instances=2 | grep 'Created deployment'
settle
marathon task list /tools/clock | grep -c /tools/clock | grep 2
task=$(marathon task list --quiet /tools/clock | head -1)
marathon task show "$task" | grep TASK_RUNNING
marathon task stop "$task" | grep "$task"
marathon task kill --scale "$(marathon task list --quiet /tools/clock | grep -vF "$task" | head -1)" | grep 'Created deployment'
settle
marathon app version list /tools/clock 2>/dev/null || marathon version list /tools/clock | grep Z
marathon app restart /tools/clock | grep 'Created deployment'
settle
marathon app stop /tools/clock
settle
marathon app start /tools/clock 1
settle
marathon app kill /tools/clock | grep 'Killed tasks'
marathon group add group.json | grep 'Created deployment'
settle
marathon group list | grep /fleet
marathon group show /fleet | grep /fleet/one
marathon group scale /fleet 2
settle
marathon group remove /fleet
settle
marathon pod add pod.json | grep 'Created deployment'
settle
marathon pod list | grep /pair
marathon pod show /pair | grep '"status": "STABLE"'
marathon pod kill /pair "$(marathon pod show /pair | grep -o 'pair.instance-[0-9A-Za-z-]*' | head -1)"
marathon pod update /pair < pod.json
settle
marathon pod remove /pair
settle
marathon debug list || true
marathon plugin list
marathon app remove /tools/clock
settle
echo all done
