/**
 * Fencing of an at-most-once pod. Its host loses the network, or its daemon is killed or frozen. The old container must
 * exit before the replacement starts. The times come from the engines' event logs.
 */
import * as assert from 'uvu/assert'
import { LabCluster } from '../cluster.ts'
import type { Host } from '../host.ts'

const NAME = 'single'
const STOP_AFTER_S = 5
const MOVED_WITHIN_MS = 60_000

const FILE = JSON.stringify({
  name: NAME,
  unreachable: { stopAfter: `${STOP_AFTER_S}s` },
  pod: { stopGrace: '1s', containers: [{ image: 'busybox:latest', command: ['sleep', '100000'] }] },
})

/** Returns the times at which the pod's containers started or exited on this host, according to its engine. */
const timesOf = (host: Host, event: 'start' | 'die', sinceS: number): readonly number[] => {
  const until = String(Math.ceil(Date.now() / 1_000))
  const filters = [`event=${event}`, 'type=container', `label=tutti.pod-name=${NAME}.1`]
  const text = host.docker(
    'events',
    ...['--since', String(sinceS), '--until', until, '--format', '{{.TimeNano}}'],
    ...filters.flatMap(filter => ['--filter', filter]),
  )
  return text
    .split('\n')
    .filter(line => line !== '')
    .map(line => Number(line) / 1e6)
}

type Loss = readonly [begin: (host: Host) => void, end: (host: Host) => void]

const LOSSES = {
  'the network is down': [host => host.unplug(), host => host.plug()],
  'the daemon is killed': [host => host.signalNode('SIGKILL'), host => host.startNode([])],
  'the daemon is frozen': [host => host.signalNode('SIGSTOP'), host => host.signalNode('SIGCONT')],
} satisfies Readonly<Record<string, Loss>>

type Times = { readonly endedMs: number; readonly startedMs: number }

/** Returns when the old pod exited and when its replacement started, in milliseconds after the fault. */
export const podNeverRunsTwice = async (cluster: LabCluster, name: keyof typeof LOSSES): Promise<Times> => {
  const [begin, end]: Loss = LOSSES[name]
  const hosts = cluster.lab.hosts.filter(host => host.isOn())
  if (name === 'the daemon is frozen') {
    const set = await (hosts[0] as Host).tutti(['stall-timeout', '1s'])
    assert.is(set.code, 0, set.stderr)
  }
  const applied = await (hosts[0] as Host).tutti(['apply', '-f', '-'], { input: FILE })
  assert.is(applied.code, 0, applied.stderr)
  const owner = hosts.find(host => host.runningPods().includes(`${NAME}.1`)) as Host
  const others = hosts.filter(host => host !== owner)
  const beganMs = Date.now()
  begin(owner)
  await cluster.healthyOn(NAME, 1, others, others[0] as Host, MOVED_WITHIN_MS)
  const sinceS = Math.floor(beganMs / 1_000)
  const ended = timesOf(owner, 'die', sinceS)
  const started = others.flatMap(host => timesOf(host, 'start', sinceS))
  const [endedMs, startedMs] = [Math.max(...ended) - beganMs, Math.min(...started) - beganMs]
  assert.ok(ended.length > 0, `the pod has exited on ${owner.name}, when ${name}`)
  assert.ok(
    endedMs < startedMs,
    `${name}: the pod exited after ${endedMs} ms, its replacement started after ${startedMs}`,
  )
  end(owner)
  await cluster.memberIsKnown(owner, others[0] as Host)
  assert.is(cluster.owners().get(`${NAME}.1`)?.length, 1, 'only one instance runs after the host returns')
  const removed = await (others[0] as Host).tutti(['rm', NAME])
  assert.is(removed.code, 0, removed.stderr)
  return { endedMs, startedMs }
}

export const neverTwice = async (): Promise<void> => {
  const cluster = await LabCluster.found(3)
  try {
    for (const name of Object.keys(LOSSES) as (keyof typeof LOSSES)[]) {
      const { endedMs, startedMs } = await podNeverRunsTwice(cluster, name)
      console.log(
        `  ${name}: the pod exited after ${Math.round(endedMs)} ms, and its replacement started after ${Math.round(startedMs)} ms`,
      )
    }
  } finally {
    await cluster.close()
  }
}
