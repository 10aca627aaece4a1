/**
 * Fencing on real nodes whose daemon is killed or frozen: the guard process stops a pod before its replacement starts.
 * Each pod records when it ran, using the uptime clock that all processes of this machine share.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { bootMs } from '../../../node/runtime/guard/boot-clock.ts'
import { silenceOfEndMs } from '../../../scheduler/index.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'

const STOP_AFTER_MS = 3_000
const GRACE_MS = 1_000
const NOTE_MS = 100

type Run = { readonly node: string; readonly firstMs: number; readonly lastMs: number }

const story = suite<{ cluster: LocalCluster; notes: string }>('fenced pods never run twice')

story.before(async context => {
  context.cluster = await LocalCluster.start(3)
  context.notes = join(context.cluster.directory, 'notes')
  const file = join(context.cluster.directory, 'db.yaml')
  // The command ignores SIGTERM.
  const command = `trap : TERM; while :; do read up _ < /proc/uptime; echo "$TUTTI_NODE $up" >> ${context.notes}; sleep ${NOTE_MS / 1_000}; done`
  writeFileSync(
    file,
    JSON.stringify({
      name: 'db',
      pod: {
        stopGrace: `${GRACE_MS}ms`,
        containers: [{ name: 'main', command: ['/bin/sh', '-c', command] }],
      },
      unreachable: { stopAfter: `${STOP_AFTER_MS}ms` },
    }),
  )
  const { code, stderr } = await context.cluster.tutti(context.cluster.node(0), [
    'apply',
    '--detach',
    '-f',
    file,
  ])
  assert.is(code, 0, stderr)
})

story.after(async ({ cluster }) => cluster?.stop())

/** Returns one run for each period that the pod spent on a node, in order. */
const runsIn = (notes: string): readonly Run[] => {
  const runs: Run[] = []
  if (!existsSync(notes)) return runs
  // The file is empty until the first note, and only complete lines count.
  for (const line of readFileSync(notes, 'utf8').split('\n').slice(0, -1)) {
    const [node = '', seconds] = line.split(' ')
    const atMs = Number(seconds) * 1_000
    const last = runs.at(-1)
    if (last?.node === node) runs[runs.length - 1] = { ...last, lastMs: atMs }
    else runs.push({ node, firstMs: atMs, lastMs: atMs })
  }
  return runs
}

const assertFailover = async (cluster: LocalCluster, notes: string, fail: (node: DemoNode) => void) => {
  const before = await until('the pod to run', 30_000, async () => runsIn(notes).at(-1) ?? null)
  const node = cluster.nodes.find(({ name }) => name === before.node)
  assert.ok(node)
  // Long enough for the guard to have the lease.
  await until('the pod to run for 2 s', 10_000, async () =>
    runsIn(notes).at(-1)!.lastMs > before.firstMs + 2_000 ? true : null,
  )
  const failedAtMs = bootMs()
  fail(node)
  const count = runsIn(notes).length
  await until('the pod to run on another node', 60_000, async () =>
    runsIn(notes).length > count ? true : null,
  )
  const [last, next] = runsIn(notes).slice(-2)
  assert.ok(last && next)
  const endedMs = last.lastMs - failedAtMs
  const startedMs = next.firstMs - failedAtMs
  process.stdout.write(`  stopped after ${endedMs} ms, started elsewhere after ${startedMs} ms\n`)
  assert.ok(endedMs <= STOP_AFTER_MS + GRACE_MS + 1_000, `the pod stopped ${endedMs} ms after the failure`)
  assert.ok(startedMs >= silenceOfEndMs({ stopAfterMs: STOP_AFTER_MS, graceMs: GRACE_MS }))
  return node
}

story('the pod of a killed daemon stops before its replacement starts', async ({ cluster, notes }) => {
  const node = await assertFailover(cluster, notes, one => one.kill())
  cluster.restart(node)
  await node.ready(AbortSignal.timeout(60_000))
})

story('the pod of a frozen daemon stops before its replacement starts', async ({ cluster, notes }) => {
  await cluster.node(0).client(AbortSignal.timeout(30_000)).setStallTimeout(1_000)
  const node = await assertFailover(cluster, notes, one => process.kill(one.pid!, 'SIGSTOP'))
  const { length } = runsIn(notes)
  process.kill(node.pid!, 'SIGCONT')
  await new Promise(resolve => setTimeout(resolve, 3_000))
  assert.is(runsIn(notes).length, length, 'the resumed daemon does not restart the pod')
})

story.run()
