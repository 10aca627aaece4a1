/** Starts and calls `runtime-program.ts`: a runtime with kernel networking, in a child process on a simulated host. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import type { NetworkView } from '../../../node/network/view.ts'
import type { ContainerRun, ContainerState, PodKey } from '../../../node/runtime/runtime.ts'
import type { NodeId, NodeNetwork } from '../../../scheduler/index.ts'
import { until } from '../../harness/run-command.ts'
import { DaemonProcess, type Hosts } from './hosts.ts'
import type { RuntimeCall } from './runtime-program.ts'

const PROGRAM = fileURLToPath(new URL('runtime-program.ts', import.meta.url))
export const OWNER = { cluster: 'c', node: 'node-1' }

const viewOf = (number: number): NetworkView => ({
  cluster: OWNER.cluster,
  ranges: { pods: '10.80.0.0/14', services: '10.84.0.0/16' },
  self: {
    id: `node-${number}` as NodeId,
    name: `h${number}`,
    number,
    address: `10.99.1.${number}`,
    gateway: `10.80.${number}.1`,
    subnet: `10.80.${number}.0/24`,
    network: { pods: 'addresses', services: 'proxy' },
    isAlive: true,
  },
  others: [],
  services: [],
  sites: [],
  policies: [],
  pods: [],
  hostPorts: [],
  staying: [],
})

export type RuntimeNode = {
  call<T>(method: (RuntimeCall & { type: 'runtime' })['method'], ...args: readonly unknown[]): Promise<T>
  start(run: ContainerRun): Promise<ContainerState>
  end(): Promise<void>
}

/**
 * `place` is an engine's socket, or a data directory for the process runtime. `beside` is a command prefix for the
 * child process.
 */
export const startRuntime = async (
  number: number,
  { place, beside = [] }: { readonly place: string; readonly beside?: readonly string[] },
): Promise<RuntimeNode> => {
  const nsenterArgs = [`--net=/run/netns/tk-h${number}`, ...beside, process.execPath, PROGRAM]
  const child = spawn('nsenter', [...nsenterArgs, JSON.stringify(OWNER), `10.99.1.${number}`, place], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const program = new DaemonProcess<RuntimeCall>(child)
  const first = await new Promise(resolve => child.once('message', resolve))
  const abilities = (first as { readonly value: NodeNetwork }).value
  if (abilities.pods !== 'addresses') child.disconnect()
  assert.equal(abilities, { pods: 'addresses', services: abilities.services })
  await program.call({ type: 'update', view: viewOf(number) })
  const call: RuntimeNode['call'] = (method, ...args) => program.call({ type: 'runtime', method, args })
  return {
    call,
    async start(run) {
      await call('prepare', run)
      return call('start', run)
    },
    async end() {
      const ended = new Promise(resolve => child.once('exit', resolve))
      child.disconnect()
      await ended
    },
  }
}

export const podOf = ({ key: { container: _, ...pod } }: ContainerRun): PodKey => pod

/** Whether a web server responds to a request from the host. */
export const isOpen = (hosts: Hosts, number: number, address: string, port: number): boolean => {
  const script = `exec 3<>/dev/tcp/${address}/${port}; printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3`
  return /^HTTP/.test(hosts.inside(`tk-h${number}`, `timeout 2 bash -c '${script}' 2>&1 || true`))
}

export const waitUntilOpen = (hosts: Hosts, number: number, address: string, port: number): Promise<true> =>
  until(`${address}:${port} to respond`, 10_000, () => isOpen(hosts, number, address, port) || null)
