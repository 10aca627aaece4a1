/**
 * Assigns pod IPs to sandboxes (pause containers) if this node has a pod network. Otherwise the engine publishes the
 * pod's ports.
 */
import type { ContainerInfo } from 'dockerode'
import type { PodPort } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { HostPort, PodIp } from '../../pod-network.ts'
import type { PodSandbox } from '../../pod-sandbox.ts'
import type { ContainerRun, PodKey } from '../../runtime.ts'
import { type HostPorts, hostPortsOf, isLive, LABEL } from '../containers.ts'
import { processOf } from './connections.ts'
import type { PodDeps } from './deps.ts'

export type OwnAddresses = {
  /** Allocates the pod's IP. Returns null if the engine must provide the sandbox's network instead. */
  open(run: ContainerRun, settings: PodSandbox): Promise<PodIp | null>
  /**
   * Adds the network interface to a running sandbox. Throws E_RUNTIME_UNAVAILABLE if the engine is on another machine,
   * after which `open` returns null.
   */
  attach(pod: string, ip: PodIp, id: string): Promise<void>
  /** Adopts a sandbox that an earlier daemon may have created, and attaches it if necessary. */
  keep(sandbox: ContainerInfo): Promise<void>
  /**
   * Registers the sandboxes of an earlier daemon with the pod network, once. `listed` holds all containers of this
   * node.
   */
  resume(listed: readonly ContainerInfo[]): void
  close(key: PodKey): Promise<void>
}

export const createOwnAddresses = (deps: PodDeps): OwnAddresses => {
  const { engine, abilities } = deps
  let { network } = deps
  let hasResumed = false
  const attached = new Set<string>()

  const attach = async (pod: string, ip: PodIp, id: string): Promise<void> => {
    const pid = await processOf(engine, id)
    if (pid !== null) {
      await network?.attach(pod, ip, { pid })
      attached.add(id)
      return
    }
    await network?.close(pod)
    network = null
    throw new Failure('E_RUNTIME_UNAVAILABLE', {
      message: 'The engine runs on another machine, so its pods get no addresses of their own.',
      why: 'the pod’s sandbox process is not visible on this machine',
    })
  }

  const resume = ({ Labels }: ContainerInfo): void => {
    const { [LABEL.pod]: pod, [LABEL.address]: address } = Labels
    const { hostAddress, ports } = hostPortsOf(Labels)
    if (pod !== undefined && address !== undefined) network?.resume(pod, address, ports, hostAddress)
  }

  return {
    async open({ key, pod, address }, { hostNamespaces = [], networks = [] }) {
      if (network === null || hostNamespaces.includes('network') || (await abilities()).isPodman) return null
      const ip = await network.open(key.pod, portsOf(pod), address)
      return ip === null || networks.length === 0 ? ip : { ...ip, hasEmbeddedDns: true }
    },
    attach,
    async keep(sandbox) {
      const { [LABEL.pod]: pod, [LABEL.address]: address } = sandbox.Labels
      if (pod === undefined || address === undefined || attached.has(sandbox.Id)) return
      resume(sandbox)
      const { hostAddress, ports } = hostPortsOf(sandbox.Labels)
      const ip = await network?.open(pod, ports, hostAddress)
      if (ip) await attach(pod, ip, sandbox.Id)
    },
    resume(listed) {
      if (hasResumed) return
      hasResumed = true
      for (const info of listed) if (info.Labels[LABEL.container] === undefined && isLive(info)) resume(info)
    },
    async close({ pod }) {
      await network?.close(pod)
    },
  }
}

/** The labels from which listings and a restarted daemon recover the pod's IP and host ports. */
export const addressLabels = ({ pod, address }: ContainerRun, ip: PodIp): Record<string, string> => {
  const hostPorts: HostPorts = { hostAddress: address, ports: portsOf(pod) }
  return { [LABEL.address]: ip.address, [LABEL.hostPorts]: JSON.stringify(hostPorts) }
}

/** Adds `hostAddress` to the ports that are published on a non-default address. */
const portsOf = ({ ports, addresses = {} }: ContainerRun['pod']): readonly HostPort[] =>
  ports.map((port: PodPort) => {
    const hostAddress = addresses[port.name]
    return hostAddress === undefined ? port : { ...port, hostAddress }
  })
