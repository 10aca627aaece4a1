/** The streaming commands: logs, exec, cp, port-forward and debug. */
import type { Group } from '../command.ts'

const TALK = `apiVersion: v1
kind: Pod
metadata: { name: talk, labels: { app: talk } }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: busybox
      command: [sh, -c, 'echo one; echo two; echo three; mkdir -p /www && echo page > /www/index.html && exec httpd -f -p 8080 -h /www']
    - name: side
      image: busybox
      command: [sh, -c, 'echo from side; exec sleep 1000']
`

const exec = (args: string) => `kubectl exec talk -c main ${args}`
const stdout = (...lines: readonly string[]) => ({ stdout: lines.map(line => `${line}\n`).join('') })

export const STREAMS: Group = {
  name: 'streams',
  files: { 'talk.yaml': TALK, 'note.txt': 'a note\n', 'folder-a': 'a\n' },
  commands: [
    {
      name: 'create',
      line: 'kubectl apply -f talk.yaml && kubectl wait pod talk --for=condition=Ready --timeout=40s',
    },
    { name: 'logs', line: 'kubectl logs talk -c main', expected: stdout('one', 'two', 'three') },
    {
      name: 'logs-default',
      line: 'kubectl logs talk',
      expected: {
        ...stdout('one', 'two', 'three'),
        stderr: 'Defaulted container "main" out of: main, side\n',
      },
    },
    { name: 'logs-tail', line: 'kubectl logs talk -c main --tail=1', expected: stdout('three') },
    { name: 'logs-bytes', line: 'kubectl logs talk -c main --limit-bytes=5', expected: stdout('one', 't') },
    {
      name: 'logs-since',
      line: 'kubectl logs talk -c main --since=1h',
      expected: stdout('one', 'two', 'three'),
    },
    {
      name: 'logs-times',
      line: 'kubectl logs talk -c main --timestamps --tail=1',
      expected: stdout('TIME three'),
    },
    {
      name: 'logs-all',
      // kubectl requests the containers in any order.
      line: 'kubectl logs talk --all-containers --prefix | sort --stable --key=1,1',
      expected: stdout(
        '[pod/talk/main] one',
        '[pod/talk/main] two',
        '[pod/talk/main] three',
        '[pod/talk/side] from side',
      ),
    },
    { name: 'logs-selector', line: 'kubectl logs -l app=talk -c side', expected: stdout('from side') },
    {
      name: 'logs-follow',
      // Exit code 124 means that kubectl still runs a second after the last line.
      line: 'kubectl logs -f talk -c side > followed & until grep -qs side followed; do sleep 0.1; done; timeout 1 tail --pid=$! -s 0.1 -f /dev/null; code=$?; kill $!; cat followed; exit $code',
      expected: { ...stdout('from side'), code: 124 },
    },
    { name: 'logs-missing', line: 'kubectl logs nosuch' },
    { name: 'logs-no-container', line: 'kubectl logs talk -c nosuch' },
    {
      name: 'logs-previous',
      line: 'kubectl logs talk -c main --previous',
      expected: {
        code: 1,
        stderr:
          'Error from server (BadRequest): previous terminated container "main" in pod "talk" not found\n',
      },
    },
    { name: 'exec', line: exec('-- echo hello'), expected: stdout('hello') },
    {
      name: 'exec-default',
      line: 'kubectl exec talk -- echo hello',
      expected: { ...stdout('hello'), stderr: 'Defaulted container "main" out of: main, side\n' },
    },
    {
      name: 'exec-code',
      line: exec(`-- sh -c 'echo oops >&2; exit 3'`),
      expected: { code: 3, stderr: 'oops\ncommand terminated with exit code 3\n' },
    },
    { name: 'exec-stdin', line: `echo typed | ${exec('-i -- cat')}`, expected: stdout('typed') },
    {
      name: 'exec-large',
      line: `head -c 3000000 /dev/zero | ${exec('-i -- wc -c')}`,
      expected: stdout('3000000'),
    },
    {
      name: 'exec-terminal',
      line: `script -qec "${exec('-it -- tty')}" /dev/null < /dev/null | tr -d '\\r'`,
      expected: stdout('/dev/pts/0'),
    },
    { name: 'exec-missing', line: 'kubectl exec nosuch -- true' },
    { name: 'exec-no-container', line: 'kubectl exec talk -c nosuch -- true' },
    { name: 'exec-no-command', line: 'kubectl exec talk' },
    { name: 'cp-in', line: 'kubectl cp note.txt talk:/tmp/note.txt -c main', expected: {} },
    { name: 'cp-arrived', line: exec('-- cat /tmp/note.txt'), expected: stdout('a note') },
    {
      name: 'cp-out',
      // kubectl receives the end of the archive before tar's messages and exit code, and often does not wait for them.
      line: 'kubectl cp talk:/tmp/note.txt back.txt -c main > /dev/null && cat back.txt',
      expected: stdout('a note'),
    },
    {
      name: 'cp-missing',
      line: 'kubectl cp talk:/tmp/nosuch back2.txt -c main > /dev/null 2>&1; ls back2.txt 2>&1',
      expected: { stdout: "ls: cannot access 'back2.txt': No such file or directory\n", code: 2 },
    },
    {
      name: 'port-forward',
      line: `kubectl port-forward talk :8080 > out & until grep -qs 127.0.0.1 out; do sleep 0.1; done; port=$(sed -n 's/.*127.0.0.1:\\([0-9]*\\).*/\\1/p' out); busybox wget -qO- http://127.0.0.1:$port/; kill $!`,
      expected: stdout('page'),
    },
    { name: 'port-forward-missing', line: 'kubectl port-forward nosuch :80' },
    {
      name: 'debug',
      line: 'kubectl debug -i talk --image=busybox --target=main -- cat /proc/1/root/www/index.html < /dev/null 2>&1 | grep page',
      expected: stdout('page'),
    },
    {
      name: 'debug-terminal',
      line: `script -qec "kubectl debug -it talk --image=busybox -- tty" /dev/null < /dev/null | tr -d '\\r' | grep pts`,
      expected: stdout('/dev/pts/0'),
    },
    {
      name: 'debug-shown',
      until: `kubectl get pod talk -o jsonpath='{.status.ephemeralContainerStatuses[*].state.terminated.reason}' | grep -q ' '`,
      line: `kubectl get pod talk -o jsonpath='{.status.ephemeralContainerStatuses[*].state.terminated.reason}'`,
      expected: { stdout: 'Completed Completed' },
    },
    { name: 'attach-missing', line: 'kubectl attach nosuch' },
    { name: 'delete', line: 'kubectl delete pod talk --timeout=40s' },
  ],
}
