/**
 * Gives a pod's host commands their own network namespace, if the workload requests one and this node has a pod
 * network.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { safeName } from '../host/container-folders.ts'
import type { PodIp, PodNetwork } from '../pod-network.ts'
import type { ContainerRun, PodKey } from '../runtime.ts'
import { type HostAbilities, tryCommand } from './host-features.ts'
import type { MountPoint, ProcessRecord } from './record.ts'

export type OwnNetwork = {
  readonly address: string
  /** The path of the network namespace. */
  readonly path: string
  /** The mount of the pod's /etc/resolv.conf. */
  readonly resolver: MountPoint
}

export type OwnNetworks = {
  /**
   * Returns the same network for all containers of a pod, or null if the pod uses the host's network. Throws
   * E_PORT_IN_USE.
   */
  open(run: ContainerRun): Promise<OwnNetwork | null>
  /** Adopts the address of a command that an earlier daemon started. */
  resume(record: ProcessRecord): void
  has(pod: string): boolean
  close(key: PodKey): Promise<void>
}

/** The directory in which `ip netns` keeps named namespaces. */
const NAMESPACES = '/run/netns'

const namespaceOf = (pod: string): string =>
  `tutti-${createHash('sha256').update(pod).digest('hex').slice(0, 16)}`

const pathOf = (pod: string): string => join(NAMESPACES, namespaceOf(pod))

export const createOwnNetworks = (deps: {
  readonly network: PodNetwork | null
  readonly abilities: HostAbilities
  /** The node's data directory. */
  readonly directory: string
}): OwnNetworks => {
  const { network, abilities, directory } = deps

  const ip = (...args: readonly string[]): Promise<string | null> =>
    tryCommand([abilities.find('ip') ?? 'ip', ...args], abilities.toolPath)

  /** The file is in the pod's shared directory, so that it is removed with that directory. */
  const writeResolver = async (pod: string, { dns }: PodIp): Promise<MountPoint> => {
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
      const config = await network.open(pod, ports, address)
      if (config === null) return null
      const resolver = await writeResolver(pod, config)
      const path = pathOf(pod)
      const error = existsSync(path) ? null : await ip('netns', 'add', namespaceOf(pod))
      // Another container of the pod may have created the namespace first.
      if (error !== null && !existsSync(path))
        throw new Failure('E_RUNTIME_UNAVAILABLE', { message: `${podName} gets no network.`, why: error })
      await network.attach(pod, config, { path })
      return { address: config.address, path, resolver }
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

/**
 * Adapts a run to its own network namespace. No ports can conflict there, so each port has the number that the workload
 * declares.
 */
export const within = (run: ContainerRun, own: OwnNetwork | null): ContainerRun => {
  if (own === null) return run
  const declared = run.spec.ports.flatMap(({ name, container, protocol, internal }) =>
    internal ? [{ name, owner: run.spec.name, container, host: container, protocol }] : [],
  )
  const ports = run.ports.map(port => ({ ...port, host: port.container || port.host }))
  return { ...run, address: own.address, ports: [...ports, ...declared] }
}
