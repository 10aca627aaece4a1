/** Multi-container pods on real runtimes: the same workload on a Docker node and on a process node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import type { PodView } from '../../../node/dialects/native/schema/api.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'
import { until } from '../../harness/run-command.ts'
import { Tmux } from '../../harness/tmux.ts'

const WITHIN_MS = 60_000
const PASSWORD = 'correct-horse-battery'
/** Prints when the shell was started, in ticks since boot. Unlike a clock, it is not affected by a delay of the shell. */
const STARTED = 'read -r stat < /proc/self/stat; set -- $stat; shift 21; echo "$1"'
/** Prints when a new subshell was started. A shell may run its last command without forking. */
const NOW = `(${STARTED}); true`
/** Fails once when another container creates /mnt/fail. An exec in this container would be killed with it. */
const WORK = `${STARTED}; while [ ! -e /mnt/fail ]; do sleep 0.1; done; rm /mnt/fail; exit 3`

let cluster: LocalCluster
let engine: DockerEngine
let ash: DemoNode
let birch: DemoNode

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout
}

const fileOf = (name: string, node: string, image: string | null): string => {
  const container = (text: string, over: object) => ({
    ...(image === null ? {} : { image }),
    command: ['sh', '-c', text],
    ...over,
  })
  // /mnt and /media exist on the host and can be created in the image. A host process sees the host's directories.
  const shared = { path: '/mnt', emptyDir: 'shared' }
  const containers = [
    container(WORK, { name: 'worker', mounts: [shared] }),
    container(`sleep 0.3; ${NOW}`, { name: 'first', role: 'init' }),
    container(`${NOW}; sleep 0.3; echo prepared > /mnt/page; ${NOW}`, {
      name: 'second',
      role: 'init',
      mounts: [shared],
    }),
    container(`${STARTED}; while :; do sleep 0.1; done`, { name: 'proxy', role: 'sidecar' }),
    container('echo "$PASSWORD" | wc -c; wc -c < /media/key; cat /mnt/page; exec sleep 1000', {
      name: 'web',
      envFrom: [{ name: 'PASSWORD', config: 'db', key: 'password' }],
      mounts: [shared, { path: '/media', config: 'db', keys: { password: 'key' } }],
      readiness: { exec: ['test', '-e', 'ready'], interval: '200ms', threshold: 1 },
      hooks: { postStart: ['touch', 'hooked'] },
    }),
  ]
  const place = { constraints: [`node.name==${node}`] }
  return JSON.stringify({ name, place, restart: { backoff: '100ms' }, pod: { containers, stopGrace: '2s' } })
}

const podOf = async (name: string): Promise<PodView | undefined> => {
  const pods = await ash.client(AbortSignal.timeout(WITHIN_MS)).pods()
  return pods.find(pod => pod.workload === name)
}

const podWhen = (name: string, what: string, predicate: (pod: PodView) => boolean): Promise<PodView> => {
  let last: PodView | undefined
  return until(
    `${name}: ${what}`,
    WITHIN_MS,
    async () => {
      last = await podOf(name)
      return last !== undefined && predicate(last) ? last : null
    },
    () => JSON.stringify(last),
  )
}

/** Waits until a container has printed at least `count` lines, and returns the last word of each. */
const wordsOf = (name: string, container: string, count = 1): Promise<readonly string[]> =>
  until(`the output of ${container} in ${name}`, WITHIN_MS, async () => {
    const words = (await tutti('logs', `${name}.1`, '-c', container)).match(/\w+$/gm) ?? []
    return words.length >= count ? words : null
  })

const containerOf = (pod: PodView, name: string) => pod.containers.find(each => each.name === name)

test.before(async () => {
  const starting = startDockerEngine()
  cluster = await LocalCluster.start(1)
  ash = cluster.node(0)
  engine = await starting
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  const token = await cluster.createToken(1)
  birch = cluster.prepare()
  birch.start({ runtime: 'docker', join: ash.peerAddress, token })
  await birch.ready(AbortSignal.timeout(WITHIN_MS))
  for (const [name, node, image] of [
    ['commands', 'ash', null],
    ['images', 'birch', TEST_IMAGE],
  ] as const) {
    const { code, stderr } = await cluster.tutti(
      ash,
      ['apply', '--detach', '-f', '-'],
      fileOf(name, node, image),
    )
    assert.is(code, 0, stderr)
  }
})

test.after(async () => {
  await cluster?.stop()
  engine?.close()
})

/** Declares a test that runs on both runtimes. */
const both = (rule: string, check: (name: string) => Promise<void>): void => {
  test(rule, async () => {
    await Promise.all(['commands', 'images'].map(check))
  })
}

both('a container waits for a missing secret, and the reason names it', async name => {
  const pod = await podWhen(
    name,
    'the pod to wait for the secret',
    ({ reason }) => reason !== null && /waits/.test(reason),
  )
  assert.is(pod.reason, 'web: waits: there is no config or secret "db"')
  assert.match(await tutti('explain', `${name}.1`), /there is no config or secret "db"/)
})

test('the container starts once the secret exists, and only the container sees its value', async () => {
  const args = ['secret', 'create', 'db', '--from-file', 'password=-']
  const { code, stderr } = await cluster.tutti(ash, args, PASSWORD)
  assert.is(code, 0, stderr)
  for (const name of ['commands', 'images']) {
    await podWhen(name, 'the pod to run', pod => pod.state === 'running')
    const lines = await wordsOf(name, 'web', 3)
    assert.equal(lines, [String(PASSWORD.length + 1), String(PASSWORD.length), 'prepared'], name)
  }
  const shown = [await tutti('ps', '-o', 'json'), await tutti('events'), await tutti('explain', 'images.1')]
  const ids = engine.docker('ps', '-aq').trim().split('\n')
  assert.not.match([...shown, engine.docker('inspect', ...ids)].join(), PASSWORD)
})

both('init containers complete in order, then the sidecar starts, then the main containers', async name => {
  const at = async (container: string): Promise<number[]> => (await wordsOf(name, container)).map(Number)
  const [first, second, proxy, worker] = await Promise.all(['first', 'second', 'proxy', 'worker'].map(at))
  const order = [...first!, ...second!, ...proxy!, ...worker!]
  assert.is(order.length, 5)
  assert.ok(
    order.every(ticks => ticks > 0),
    order.join(),
  )
  assert.equal(
    order,
    order.toSorted((a, b) => a - b),
  )
})

both('a failing readiness check is reported, and restarts nothing', async name => {
  const pod = await podWhen(name, 'the pod to be reported as not ready', ({ reason }) =>
    /not ready/.test(reason ?? ''),
  )
  assert.is(containerOf(pod, 'web')?.ready, false)
  await tutti('exec', '-c', 'web', `${name}.1`, 'touch', 'ready')
  const ready = await podWhen(name, 'the pod to be ready', each => containerOf(each, 'web')?.ready === true)
  assert.is(ready.restarts, 0)
  await tutti('exec', '-c', 'web', `${name}.1`, 'test', '-e', 'hooked')
})

both('a container that fails is restarted alone', async name => {
  const before = await podWhen(name, 'the pod to run', pod => pod.state === 'running')
  await tutti('exec', '-c', 'web', `${name}.1`, 'touch', '/mnt/fail')
  const after = await podWhen(name, 'the worker runs again', pod => {
    const worker = containerOf(pod, 'worker')
    return worker?.restarts === 1 && worker.state === 'running'
  })
  for (const other of ['first', 'second', 'proxy', 'web'])
    assert.is(containerOf(after, other)?.runtimeId, containerOf(before, other)?.runtimeId, other)
})

const likeWeb = (name: string): readonly string[] => ['run', '--like', name, '--container', 'web']

const startClient = (args: readonly string[]) =>
  spawn(process.execPath, [LAUNCHER, ...args], { env: { ...process.env, TUTTI_CONNECT: ash.connection } })

both(
  'run --like has the secrets and files of the workload, and its own streams and exit code',
  async name => {
    const script = 'cat; echo "$PASSWORD $MODE" >&2; cat /media/key /mnt/page; exit 7'
    const result = await cluster.tutti(
      ash,
      [...likeWeb(name), '-e', 'MODE=once', '--', 'sh', '-c', script],
      'in ',
    )
    assert.is(result.code, 7, result.stderr)
    assert.is(result.stdout, `in ${PASSWORD}prepared\n`)
    assert.is(result.stderr.replace(/^tutti: .*\n/gm, ''), `${PASSWORD} once\n`)
  },
)

test("a one-off command loses no byte of binary output that exceeds the engine's log limit", async () => {
  const script = 'head -c 25000000 /dev/zero | tr "\\0" "\\377"'
  const client = startClient(['run', '--rm', '--tmpfs', '/mnt', TEST_IMAGE, 'sh', '-c', script])
  const [output, [code]] = await Promise.all([client.stdout.toArray(), once(client, 'close')])
  assert.is(code, 0)
  assert.ok(Buffer.concat(output).equals(Buffer.alloc(25_000_000, 0xff)), 'the bytes arrive unchanged')
})

test('Ctrl-C reaches a one-off command, and killing the client removes the command', async () => {
  const script = 'trap "echo interrupted; exit 9" INT; echo begun; while :; do sleep 0.1; done'
  const end = async (signal: NodeJS.Signals): Promise<unknown> => {
    const client = startClient(['run', '--rm', TEST_IMAGE, 'sh', '-c', script])
    let output = ''
    client.stdout.on('data', chunk => (output += chunk)).once('data', () => client.kill(signal))
    return [(await once(client, 'close'))[0], output]
  }
  assert.equal(await Promise.all([end('SIGINT'), end('SIGKILL')]), [
    [9, 'begun\ninterrupted\n'],
    [null, 'begun\n'],
  ])
  await until('only the services to be left', WITHIN_MS, async () => {
    const pods = await ash.client(AbortSignal.timeout(WITHIN_MS)).pods({ all: true })
    return pods.length === 2 || null
  })
})

test('a one-off command has a TTY with -it, and a missing command exits with 127', async () => {
  const line = `${process.execPath} ${LAUNCHER} run --rm -it ${TEST_IMAGE} sh; echo ended: $?`
  const tmux = Tmux.start(['sh', '-c', line], { PATH: process.env.PATH ?? '', TUTTI_CONNECT: ash.connection })
  try {
    const missing = await cluster.tutti(ash, ['run', '--rm', TEST_IMAGE, 'no-such-command'])
    assert.is(missing.code, 127, missing.stderr)
    await tmux.see(/#/)
    tmux.enter('test -t 0 && exit 5')
    await tmux.see(/ended: 5/)
  } finally {
    tmux.stop()
  }
})

test("logs of replaced pods stay readable from another node, even after the pods' node restarts", async () => {
  await tutti('restart', '--detach', 'commands', 'images')
  for (const name of ['commands', 'images'])
    await podWhen(name, 'the next pod runs', pod => pod.generation > 1 && pod.state === 'running')
  birch.kill()
  await until('the node to exit', WITHIN_MS, () => birch.hasEnded() || null)
  birch.start({ runtime: 'docker', join: null, token: null })
  await birch.ready(AbortSignal.timeout(WITHIN_MS))
  for (const name of ['commands', 'images'])
    await until(`the previous output of ${name}`, WITHIN_MS, async () => {
      const previous = await tutti('logs', name, '--previous', '-c', 'web')
      return /prepared/.test(previous) || null
    })
})

test('removing a workload removes its containers and archived logs', async () => {
  await tutti('rm', 'commands', 'images')
  const listed = () => engine.docker('ps', '-aq', '--filter', 'label=tutti.pod')
  await until('the engine has no container', WITHIN_MS, () => listed() === '' || null, listed)
  const archived = () => [ash, birch].flatMap(node => readdirSync(join(node.directory, 'archive'))).join()
  await until('the log archives to be empty', WITHIN_MS, () => archived() === '' || null, archived)
})

test.run()
