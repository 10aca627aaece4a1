/**
 * Measures how long one command takes to start many pods, each with its own IP address. The baseline starts the same
 * number of containers on the default bridge through the engine's API, at the fastest of several concurrency levels.
 */

import { LABEL } from '../../node/runtime/docker/containers.ts'
import { connectEngine, type Engine } from '../../node/runtime/engine/client.ts'
import { LabCluster } from '../chaos/cluster.ts'
import type { Host } from '../chaos/host.ts'
import { until } from '../harness/run-command.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const CONCURRENCIES = [2, 4, 8, 16] as const
const IMAGE = 'busybox:latest'
const COMMAND = ['sleep', '100000']
const CALL_DEADLINE_MS = 60_000
const RUN_WITHIN_MS = 300_000
const REMOVED_AT_ONCE = 8
const PLAIN_LABEL = 'tutti.bench'

export const benchPods = async ({ pods, trials }: BenchOptions, report: Report): Promise<void> => {
  const cluster = await LabCluster.found(1)
  const host = cluster.lab.host(1)
  const engine = await connectEngine(host.dockerSocket)
  report.note(`${pods} of ${IMAGE}; peer: plain containers, created and started through the engine's API`)
  try {
    // Warm-up: the first pod on a machine builds an image, and the first request loads code.
    await podsMs(engine, host, { name: 'first', count: 1 })
    for (let trial = 0; trial < (trials ?? 1); trial++) {
      const peers = new Map<number, number>()
      for (const concurrency of CONCURRENCIES) {
        report.progress(`starting plain containers, ${concurrency} at a time`)
        peers.set(concurrency, await plainMs(engine, pods, concurrency))
      }
      report.progress('starting pods')
      const ours = await podsMs(engine, host, { name: `bench-${trial}`, count: pods })
      const timings = [...peers].map(
        ([concurrency, ms]) => `${(ms / 1_000).toFixed(1)} s with ${concurrency}`,
      )
      report.note(`containers at a time: ${timings.join(', ')}`)
      report.rows(rowOf(`s until ${pods} run`, 1, ours / 1_000, Math.min(...peers.values()) / 1_000))
    }
  } finally {
    engine.close()
    await cluster.close()
  }
}

const plainMs = async (engine: Engine, count: number, concurrency: number): Promise<number> => {
  const startedMs = performance.now()
  await each(Array.from({ length: count }), concurrency, async () => {
    const container = await engine.call(
      { what: 'create a container', withinMs: CALL_DEADLINE_MS },
      abortSignal =>
        engine.docker.createContainer({
          Image: IMAGE,
          Cmd: [...COMMAND],
          Labels: { [PLAIN_LABEL]: '' },
          abortSignal,
        }),
    )
    await engine.call({ what: 'start a container', withinMs: CALL_DEADLINE_MS }, abortSignal =>
      container.start({ abortSignal }),
    )
  })
  const tookMs = performance.now() - startedMs
  await removeAll(engine)
  return tookMs
}

const podsMs = async (
  engine: Engine,
  host: Host,
  { name, count }: { readonly name: string; readonly count: number },
): Promise<number> => {
  const tutti = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await host.tutti(args)
    if (code !== 0) throw new Error(`tutti ${args[0]}: ${stderr}`)
  }
  const starts = await watchStarts(engine, count)
  const startedMs = performance.now()
  await tutti('run', '--name', name, '--detach', '--count', String(count), IMAGE, '--', ...COMMAND)
  await starts.all
  const tookMs = performance.now() - startedMs
  await tutti('rm', name)
  await until('all pods to be removed', RUN_WITHIN_MS, async () =>
    (await containersOf(engine)).length === 0 ? true : null,
  )
  return tookMs
}

/** Subscribes to engine events before returning. `all` resolves when `count` pod containers have started. */
const watchStarts = async (engine: Engine, count: number): Promise<{ readonly all: Promise<void> }> => {
  const events = await engine.stream(
    { what: 'stream its events', withinMs: CALL_DEADLINE_MS },
    abortSignal => {
      const filters = { type: ['container'], event: ['start'], label: [LABEL.container] }
      return engine.docker.getEvents({ filters, abortSignal } as object)
    },
  )
  const all = async () => {
    const timer = setTimeout(() => events.destroy(), RUN_WITHIN_MS)
    let started = 0
    for await (const chunk of events) {
      started += String(chunk).split('\n').length - 1
      if (started >= count) return clearTimeout(timer)
    }
    throw new Error(`${started} of ${count} containers ran after ${RUN_WITHIN_MS / 1_000} s`)
  }
  return { all: all() }
}

const containersOf = (engine: Engine) =>
  engine.call({ what: 'list containers', withinMs: CALL_DEADLINE_MS }, abortSignal =>
    engine.docker.listContainers({ all: true, abortSignal }),
  )

const removeAll = async (engine: Engine): Promise<void> =>
  each(await containersOf(engine), REMOVED_AT_ONCE, ({ Id }) =>
    engine.call({ what: 'remove a container', withinMs: CALL_DEADLINE_MS }, abortSignal =>
      engine.docker.getContainer(Id).remove({ force: true, abortSignal } as object),
    ),
  )

const each = async <T>(items: readonly T[], concurrency: number, act: (item: T) => Promise<unknown>) => {
  const waiting = [...items]
  const worker = async () => {
    while (waiting.length > 0) await act(waiting.shift()!)
  }
  await Promise.all(Array.from({ length: concurrency }, worker))
}
