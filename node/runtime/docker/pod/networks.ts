/**
 * Engine networks, in which the pods on one engine find each other by name. A network exists as long as it has a
 * container.
 */
import type { ContainerCreateOptions, ContainerInfo } from 'dockerode'
import { compareText, isInternalOnly, type PodNetwork } from '../../../../scheduler/index.ts'
import { inspectContainer } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import type { PodSandbox } from '../../pod-sandbox.ts'
import type { PodKey } from '../../runtime.ts'
import { LABEL } from '../containers.ts'

const DEADLINE_MS = 30_000
const PREFIX = 'tutti-'
/** The engine's network for containers that specify none. */
const DEFAULT = 'bridge'
const CLUSTER_CHARACTERS = 8
const [FORBIDDEN, NOT_FOUND, CONFLICT] = [403, 404, 409]

export type Networks = {
  /** Creates the pod's first network if it is missing. Returns the create options that put a container into it. */
  join(key: PodKey, settings: PodSandbox): Promise<ContainerCreateOptions>
  /** Connects the remaining networks before the start. Engines accept only one network at creation. */
  joinOthers(key: PodKey, settings: PodSandbox, container: string): Promise<void>
  /** Connects a running container to these networks, and disconnects it from all other Tutti networks. */
  change(key: PodKey, container: ContainerInfo, desired: readonly PodNetwork[]): Promise<void>
  /** Removes the networks of a removed container, unless other containers use them. */
  leave(container: ContainerInfo): Promise<void>
}

/**
 * An internal network gets a different name, so that it is never confused with an existing network that has external
 * access.
 */
const engineName = (cluster: string, { name, internal }: PodNetwork): string =>
  `${PREFIX}${internal ? 'internal-' : ''}${cluster.slice(0, CLUSTER_CHARACTERS)}-${name}`.replace(
    /[^a-zA-Z0-9_.-]/g,
    '-',
  )

/** Whether the pod must have no network at all, not even the engine's default bridge. */
export const isWithoutNetwork = ({ networks, hostNamespaces = [] }: PodSandbox): boolean =>
  networks?.length === 0 && !hostNamespaces.includes('network')

export const createNetworks = (engine: Engine): Networks => {
  const call = <T>(what: string, act: (abortSignal: AbortSignal) => Promise<T>): Promise<T> =>
    engine.call({ what, withinMs: DEADLINE_MS }, act)

  const isUsed = async (name: string): Promise<boolean> => {
    const users = await call('list containers of a network', abortSignal =>
      engine.docker.listContainers({ all: true, limit: 1, filters: { network: [name] }, abortSignal }),
    )
    return users.length > 0
  }

  /** `network` is a name or an ID. */
  const remove = (network: string): Promise<unknown> =>
    call('remove a network', abortSignal => engine.docker.getNetwork(network).remove({ abortSignal }))
      // Another node on this engine has removed the network, or a pod has joined it.
      .catch(onStatus([NOT_FOUND, CONFLICT, FORBIDDEN], null))

  /**
   * Single-flight by network name. Docker creates duplicate networks on concurrent requests, and then starts no
   * container in either.
   */
  const pendingCreates = new Map<string, Promise<void>>()

  const create = async (name: string, cluster: string, { internal }: PodNetwork): Promise<void> => {
    await call('create a network', abortSignal =>
      engine.docker.createNetwork({
        Name: name,
        CheckDuplicate: true,
        ...(internal ? { Internal: true } : {}),
        Labels: { [LABEL.cluster]: cluster },
        abortSignal,
      }),
    ).catch(onStatus([CONFLICT], null))
    // Another node on this engine may have created a duplicate concurrently. The oldest network wins.
    const similar = await call('list networks', abortSignal =>
      engine.docker.listNetworks({ filters: { name: [name] }, abortSignal }),
    )
    const [_oldest, ...others] = similar
      .filter(network => network.Name === name)
      .sort((a, b) => compareText(`${a.Created} ${a.Id}`, `${b.Created} ${b.Id}`))
    for (const { Id } of others) await remove(Id)
  }

  const ensure = (name: string, cluster: string, network: PodNetwork): Promise<void> => {
    const known = pendingCreates.get(name)
    if (known !== undefined) return known
    const pending = create(name, cluster, network).finally(() => pendingCreates.delete(name))
    pendingCreates.set(name, pending)
    return pending
  }

  const join = (name: string, container: string, aliases: readonly string[]): Promise<unknown> =>
    call('connect a container', abortSignal => {
      const options = { Container: container, EndpointConfig: { Aliases: [...aliases] }, abortSignal }
      return engine.docker.getNetwork(name).connect(options)
    })

  const connect = async ({ cluster }: PodKey, network: PodNetwork, container: string): Promise<void> => {
    const name = engineName(cluster, network)
    await ensure(name, cluster, network)
    await join(name, container, network.aliases)
  }

  const disconnect = (name: string, container: string): Promise<unknown> =>
    call('disconnect a container', abortSignal =>
      engine.docker.getNetwork(name).disconnect({ Container: container, abortSignal }),
    )

  return {
    async join({ cluster }, settings) {
      const [network] = settings.networks ?? []
      if (network === undefined)
        return isWithoutNetwork(settings) ? { HostConfig: { NetworkMode: 'none' } } : {}
      const name = engineName(cluster, network)
      await ensure(name, cluster, network)
      return {
        HostConfig: { NetworkMode: name },
        NetworkingConfig: { EndpointsConfig: { [name]: { Aliases: [...network.aliases] } } },
      }
    },
    async joinOthers(key, { networks = [] }, container) {
      for (const network of networks.slice(1)) await connect(key, network, container)
    },
    async change(key, { Id }, desired) {
      const { NetworkSettings } = await inspectContainer(engine, Id)
      const current = new Map(Object.entries(NetworkSettings.Networks))
      const names = new Map(desired.map(network => [engineName(key.cluster, network), network]))
      const isCurrent = (name: string): boolean =>
        names.get(name)?.aliases.every(alias => current.get(name)?.Aliases?.includes(alias)) === true
      const stale = [...current.keys()].filter(name => name.startsWith(PREFIX) && !isCurrent(name))
      // A container keeps its published ports and outbound access only while it is in at least one network.
      const isLast = current.size === stale.length
      if (isLast && names.size === 0) await join(DEFAULT, Id, [])
      if (current.has(DEFAULT) && isInternalOnly(desired)) await disconnect(DEFAULT, Id)
      for (const name of stale) {
        await disconnect(name, Id)
        if (!names.has(name) && !(await isUsed(name))) await remove(name)
      }
      for (const [name, network] of names) if (!isCurrent(name)) await connect(key, network, Id)
    },
    async leave({ NetworkSettings }) {
      for (const name of Object.keys(NetworkSettings?.Networks ?? {}))
        if (name.startsWith(PREFIX) && !(await isUsed(name))) await remove(name)
    },
  }
}
