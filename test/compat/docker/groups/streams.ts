/** The streaming commands: run in the foreground, exec, attach, logs and cp. */
import type { Group } from '../../command.ts'

export const STREAMS: Group = {
  name: 'streams',
  files: { 'greeting.txt': 'good morning\n' },
  commands: [
    { name: 'run-fg', line: `docker run --rm busybox sh -c 'echo out; echo err >&2; exit 3'` },
    { name: 'run-i', line: 'echo some input | docker run --rm -i busybox cat' },
    {
      name: 'run-it',
      line: `script -qec "docker run --rm -it busybox sh -c 'test -t 0 && echo terminal; exit 4'" /dev/null </dev/null`,
    },
    { name: 'run-no-command', line: 'docker run --rm busybox' },
    { name: 'run-missing-command', line: 'docker run --rm busybox nosuch' },
    {
      name: 'run-flags',
      line: `docker run --rm -e A=7 -w /tmp -u 1:1 -h box busybox sh -c 'echo $A $PWD $(id -u) $(hostname)'`,
    },
    { name: 'run-bad-flag', line: 'docker run --memory 1k busybox true' },
    { name: 'run-box', line: 'docker run -d --name s1 busybox sleep 1000' },
    { name: 'exec', line: `docker exec s1 sh -c 'echo out; echo err >&2; exit 5'` },
    { name: 'exec-i', line: 'echo some input | docker exec -i s1 cat' },
    {
      name: 'exec-it',
      line: `script -qec "docker exec -it s1 sh -c 'test -t 0 && echo terminal'" /dev/null </dev/null`,
    },
    { name: 'exec-d', line: 'docker exec -d s1 touch /tmp/made' },
    { name: 'exec-missing-command', line: 'docker exec s1 nosuch' },
    { name: 'exec-flags', line: `docker exec -e A=7 -w /tmp -u 1:1 s1 sh -c 'echo $A $PWD $(id -u)'` },
    { name: 'cp-to', line: 'docker cp greeting.txt s1:/tmp/greeting' },
    { name: 'cp-from', line: 'docker cp s1:/tmp/greeting back.txt && cat back.txt' },
    { name: 'cp-tar', line: 'docker cp s1:/tmp/greeting - | tar -t' },
    { name: 'cp-missing', line: 'docker cp s1:/nosuch .' },
    { name: 'diff', line: 'docker diff s1 | sort' },
    { name: 'export', line: 'docker export s1 | tar -t | grep greeting' },
    { name: 'commit', line: 'docker commit s1 kept:1' },
    { name: 'run-committed', line: 'docker run --rm kept:1 cat /tmp/greeting' },
    {
      name: 'logs-f',
      line: `docker run -d --name s2 busybox sh -c 'echo one; sleep 1; echo two' && docker logs -f s2`,
    },
    { name: 'logs-tail', line: 'docker logs --tail 1 s2' },
    { name: 'wait-exited', line: 'docker wait s2' },
    {
      name: 'attach',
      line: `docker run -d --name s3 busybox sh -c 'sleep 2; echo late; exit 6' && docker attach s3`,
    },
    {
      name: 'events',
      line: `docker events --since 1h --until 0s --filter container=s2 --format '{{.Type}} {{.Action}}'`,
    },
    { name: 'streams-end', line: 'docker rm -f s1 s2 s3' },
  ],
}
