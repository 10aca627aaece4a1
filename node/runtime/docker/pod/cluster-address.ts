/** Gives sandboxes addresses of their own, where this node has a network for them. Elsewhere the engine publishes the pod's ports. */
import type { ContainerInfo } from 'dockerode'
import type { PodPort } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { HostPort, PodPlace } from '../../pod-network.ts'
import type { PodSandbox } from '../../pod-sandbox.ts'
import type { ContainerRun, PodKey } from '../../runtime.ts'
import { type HostPorts, hostPortsOf, isLive, LABEL } from '../containers.ts'
import { processOf } from './connections.ts'
import type { PodDeps } from './deps.ts'

export type OwnAddresses = {
  /** Null: the engine gives the sandbox a network. */
  open(run: ContainerRun, settings: PodSandbox): Promise<PodPlace | null>
  /** Once the sandbox runs. Throws E_RUNTIME_UNAVAILABLE when the engine is on another machine: the next `open` takes that into account. */
  attach(pod: string, place: PodPlace, id: string): Promise<void>
  /** For a sandbox that may be from before this program. */
  keep(sandbox: ContainerInfo): Promise<void>
  /** `listed`: all containers of this node. Those from before this program are told to the network, once. */
  resume(listed: readonly ContainerInfo[]): void
  close(key: PodKey): Promise<void>
}

export const createOwnAddresses = (parts: PodDeps): OwnAddresses => {
  const { engine, abilities } = parts
  let { network } = parts
  let hasResumed = false
  const attached = new Set<string>()

  const attach = async (pod: string, place: PodPlace, id: string): Promise<void> => {
    const pid = await processOf(engine, id)
    if (pid !== null) {
      await network?.attach(pod, place, { pid })
      attached.add(id)
      return
    }
    await network?.close(pod)
    network = null
    throw new Failure('E_RUNTIME_UNAVAILABLE', {
      message: 'The engine runs on another machine, so its pods get no addresses of their own.',
      why: 'the first process of a pod is not among those of this machine',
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
      const place = await network.open(key.pod, portsOf(pod), address)
      return place === null || networks.length === 0 ? place : { ...place, hasEmbeddedDns: true }
    },
    attach,
    async keep(sandbox) {
      const { [LABEL.pod]: pod, [LABEL.address]: address } = sandbox.Labels
      if (pod === undefined || address === undefined || attached.has(sandbox.Id)) return
      resume(sandbox)
      const { hostAddress, ports } = hostPortsOf(sandbox.Labels)
      const place = await network?.open(pod, ports, hostAddress)
      if (place) await attach(pod, place, sandbox.Id)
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

/** What a restarted program, and a listing, need to know. */
export const addressLabels = ({ pod, address }: ContainerRun, place: PodPlace): Record<string, string> => {
  const hostPorts: HostPorts = { hostAddress: address, ports: portsOf(pod) }
  return { [LABEL.address]: place.address, [LABEL.hostPorts]: JSON.stringify(hostPorts) }
}

/** Some are published on another address than the others. */
const portsOf = ({ ports, addresses = {} }: ContainerRun['pod']): readonly HostPort[] =>
  ports.map((port: PodPort) => {
    const hostAddress = addresses[port.name]
    return hostAddress === undefined ? port : { ...port, hostAddress }
  })
