/** Gives the commands of a pod a network of their own, where its workload asks for one and this node has a network for pods. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { safeName } from '../host/container-folders.ts'
import type { PodNetwork, PodPlace } from '../pod-network.ts'
import type { ContainerRun, PodKey } from '../runtime.ts'
import { type HostAbilities, trial } from './host-features.ts'
import type { MountPoint, ProcessRecord } from './record.ts'

export type OwnNetwork = {
  readonly address: string
  /** Of the network namespace. */
  readonly path: string
  /** Its name servers, as the command finds them. */
  readonly resolver: MountPoint
}

export type OwnNetworks = {
  /** Null: the pod uses the network of the machine. The same answer for all containers of a pod. Throws E_PORT_IN_USE. */
  open(run: ContainerRun): Promise<OwnNetwork | null>
  /** For a command that runs since before this program. */
  resume(record: ProcessRecord): void
  has(pod: string): boolean
  close(key: PodKey): Promise<void>
}

/** Where `ip netns` has them. */
const NAMESPACES = '/run/netns'

const namespaceOf = (pod: string): string =>
  `tutti-${createHash('sha256').update(pod).digest('hex').slice(0, 16)}`

const pathOf = (pod: string): string => join(NAMESPACES, namespaceOf(pod))

export const createOwnNetworks = (parts: {
  readonly network: PodNetwork | null
  readonly abilities: HostAbilities
  /** The node's data directory. */
  readonly directory: string
}): OwnNetworks => {
  const { network, abilities, directory } = parts

  const ip = (...args: readonly string[]): Promise<string | null> =>
    trial([abilities.find('ip') ?? 'ip', ...args], abilities.toolPath)

  /** Below what the containers of the pod share, so that it goes with that. */
  const writeResolver = async (pod: string, { dns }: PodPlace): Promise<MountPoint> => {
    const folder = join(directory, 'shared', safeName(pod))
    const source = join(folder, 'resolv.conf')
    await mkdir(folder, { recursive: true, mode: 0o700 })
    const lines = [...dns.map(server => `nameserver ${server}`), 'search .', 'options timeout:1 ndots:0', '']
    await writeFile(source, lines.join('\n'), { mode: 0o644 })
    return { target: '/etc/resolv.conf', source, root: source, readOnly: true }
  }

  return {
    async open({ key: { pod, podName }, pod: { hasOwnNetwork, ports }, address }) {
      if (hasOwnNetwork !== true || network === null || !(await abilities.canMount())) return null
      const place = await network.open(pod, ports, address)
      if (place === null) return null
      const resolver = await writeResolver(pod, place)
      const path = pathOf(pod)
      const error = existsSync(path) ? null : await ip('netns', 'add', namespaceOf(pod))
      // Another container of the pod may have been faster.
      if (error !== null && !existsSync(path))
        throw new Failure('E_RUNTIME_UNAVAILABLE', { message: `${podName} gets no network.`, why: error })
      await network.attach(pod, place, { path })
      return { address: place.address, path, resolver }
    },
    resume({ key: { pod }, address, hostPorts }) {
      if (hostPorts !== undefined) network?.resume(pod, address, hostPorts.ports, hostPorts.hostAddress)
    },
    has: pod => existsSync(pathOf(pod)),
    async close({ pod }) {
      if (existsSync(pathOf(pod))) await ip('netns', 'del', namespaceOf(pod))
      await network?.close(pod)
    },
  }
}

/** The run as the command sees it there: it has its ports for itself, so each has the number that its workload declares. */
export const within = (run: ContainerRun, own: OwnNetwork | null): ContainerRun => {
  if (own === null) return run
  const declared = run.spec.ports.flatMap(({ name, container, protocol, internal }) =>
    internal ? [{ name, owner: run.spec.name, container, host: container, protocol }] : [],
  )
  const ports = run.ports.map(port => ({ ...port, host: port.container || port.host }))
  return { ...run, address: own.address, ports: [...ports, ...declared] }
}
