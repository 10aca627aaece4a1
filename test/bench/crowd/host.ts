/**
 * A child process that hosts many real nodes, so that their code is loaded only once. The container runtime is a fake.
 */
import { systemClock } from '../../../node/async/clock.ts'
import { resolveConfig, type StartOptions } from '../../../node/config.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { startNode } from '../../../node/main.ts'
import type { DetectedRuntime } from '../../../node/runtime/detect.ts'
import { createFakeRuntime } from '../../../node/runtime/fake/fake.ts'
import { FakeHost, steadyBehavior } from '../../../node/runtime/fake/host.ts'

export type HostOrder = {
  readonly nodes: readonly {
    readonly name: string
    readonly directory: string
    /** The address for peer connections. */
    readonly listen: string
  }[]
  /** Null if the first node creates the cluster. */
  readonly join: { readonly address: string; readonly token: string } | null
}

const CAPACITY = { cpuMillis: 64_000, memoryBytes: 2 ** 38 }

const fakeRuntime = async (): Promise<DetectedRuntime> => {
  const host = new FakeHost({ clock: systemClock(), behaviorOf: () => steadyBehavior, capacity: CAPACITY })
  return {
    kind: 'fake',
    runsCommands: true,
    description: 'a model',
    capacity: CAPACITY,
    attributes: {},
    isLocal: true,
    imageDirectory: null,
    guard: {},
    open: async owner => createFakeRuntime(host, owner),
  }
}

/** A member that is busy admitting other nodes may reject a join. */
const TRIES_MAX = 5

const withRetries = async (start: () => Promise<unknown>): Promise<void> => {
  for (let tries = 1; ; tries++)
    try {
      return void (await start())
    } catch (thrown) {
      if (tries === TRIES_MAX) throw thrown
    }
}

process.on('disconnect', () => process.exit())
process.once('message', async ({ nodes, join }: HostOrder) => {
  for (const { name, directory, listen } of nodes) {
    const options: StartOptions = {
      join: join === null ? [] : [join.address],
      token: join?.token ?? null,
      name,
      dataDirectory: directory,
      listen,
      api: 'off',
      labels: {},
      runtime: 'process',
      dockerSocket: null,
      logLevel: 'silent',
      logFile: null,
      advertise: [],
      network: 'off',
      podRange: null,
      serviceRange: null,
      encryptsPods: false,
      sitePorts: 'off',
      siteProxy: 'own',
    }
    await withRetries(async () => startNode(await resolveConfig(options), silentLog, fakeRuntime))
  }
  process.send!('ready')
})
