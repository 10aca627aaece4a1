/**
 * A child process that runs a runtime with kernel networking, without the rest of a node. `runtime-node.ts` calls it
 * over IPC.
 */
import { tmpdir } from 'node:os'
import { systemClock } from '../../../node/async/clock.ts'
import { createLog } from '../../../node/diagnostics/log.ts'
import { openKernel } from '../../../node/network/kernel/kernel.ts'
import { createProxy } from '../../../node/network/proxy/proxy.ts'
import { NO_CERTIFICATES } from '../../../node/network/sites/certificates.ts'
import type { NetworkView } from '../../../node/network/view.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'

/** The runtime methods that return a single result and take JSON-serialisable arguments. */
type Method =
  | 'prepare'
  | 'start'
  | 'stop'
  | 'remove'
  | 'closePod'
  | 'openPods'
  | 'list'
  | 'exec'
  | 'connections'
  | 'stats'

export type RuntimeCall =
  | { readonly type: 'update'; readonly view: NetworkView }
  | { readonly type: 'runtime'; readonly method: Method; readonly args: readonly unknown[] }

const [owner = '{}', address = '', place = ''] = process.argv.slice(2)
const clock = systemClock()
const log = createLog({ level: 'warn' })
const hasEngine = place.endsWith('.sock')
const ports = createProxy({
  clock,
  log,
  sites: { ports: null, certificates: () => NO_CERTIFICATES },
  use: () => undefined,
  onPorts: () => undefined,
})
const facts = { isWanted: true, isOneMachine: false, address, isEngineLocal: true, hasEngine }
const kernel = await openKernel({ facts, directory: tmpdir(), ports, clock, log, onFailure: () => undefined })
const options = { owner: JSON.parse(owner), clock, network: kernel.pods }
const runtime: Runtime = hasEngine
  ? await createDockerRuntime({ ...options, socket: place })
  : createProcessRuntime({ ...options, directory: place, environment: { PATH: process.env.PATH }, log })

const handleCall = async (call: RuntimeCall): Promise<unknown> => {
  if (call.type === 'update') return kernel.update(call.view)
  const { method, args } = call
  if (method === 'prepare')
    return runtime.prepare(args[0] as never, { signal: new AbortController().signal, progress() {} })
  return (runtime[method] as (...args: readonly unknown[]) => unknown)(...args)
}

process.on(
  'message',
  (call: RuntimeCall) =>
    void handleCall(call)
      .then(value => ({ value }))
      .catch(thrown => ({ error: `${thrown.code}: ${thrown.message}` }))
      .then(reply => process.send?.(reply)),
)
process.send?.({ value: kernel.abilities })
// This process runs under a wrapper, so a signal would kill only the wrapper.
process.once('disconnect', () => process.exit())
