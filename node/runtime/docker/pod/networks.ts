/** Networks of the engine, in which its pods find each other by name. Each exists as long as a container is in it. */
import type { ContainerCreateOptions, ContainerInfo } from 'dockerode'
import { compareText, isInternalOnly, type PodNetwork } from '../../../../scheduler/index.ts'
import { inspectContainer } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import type { PodSandbox } from '../../pod-sandbox.ts'
import type { PodKey } from '../../runtime.ts'
import { LABEL } from '../containers.ts'

const DEADLINE_MS = 30_000
const PREFIX = 'tutti-'
/** In which an engine puts containers that name none. */
const DEFAULT = 'bridge'
const CLUSTER_CHARACTERS = 8
const [FORBIDDEN, NOT_FOUND, CONFLICT] = [403, 404, 409]

export type Networks = {
  /** Makes the first network when it is missing. Returns what a container needs to be in it. */
  join(key: PodKey, settings: PodSandbox): Promise<ContainerCreateOptions>
  /** Engines take one network when they make a container. It joins the others before it starts. */
  joinOthers(key: PodKey, settings: PodSandbox, container: string): Promise<void>
  /** Brings a running container into these networks, and out of the others that are Tutti's. */
  change(key: PodKey, container: ContainerInfo, wanted: readonly PodNetwork[]): Promise<void>
  /** Removes the networks of a container that is gone, unless others use them. */
  leave(container: ContainerInfo): Promise<void>
}

/** An internal network has another name, so that it is never mistaken for an open one that exists already. */
const engineName = (cluster: string, { name, internal }: PodNetwork): string =>
  `${PREFIX}${internal ? 'internal-' : ''}${cluster.slice(0, CLUSTER_CHARACTERS)}-${name}`.replace(
    /[^a-zA-Z0-9_.-]/g,
    '-',
  )

/** It is to have no network at all, not even the one that an engine gives to containers that name none. */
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

  /** `network`: its name or id. */
  const remove = (network: string): Promise<unknown> =>
    call('remove a network', abortSignal => engine.docker.getNetwork(network).remove({ abortSignal }))
      // Another node of this engine has removed it, or a pod has joined it.
      .catch(onStatus([NOT_FOUND, CONFLICT, FORBIDDEN], null))

  /** Of one name, while they are made. An engine that is asked twice at once makes two, and then starts no container in either. */
  const beingMade = new Map<string, Promise<void>>()

  const make = async (name: string, cluster: string, { internal }: PodNetwork): Promise<void> => {
    await call('make a network', abortSignal =>
      engine.docker.createNetwork({
        Name: name,
        CheckDuplicate: true,
        ...(internal ? { Internal: true } : {}),
        Labels: { [LABEL.cluster]: cluster },
        abortSignal,
      }),
    ).catch(onStatus([CONFLICT], null))
    // Another node of this engine may have made one in the same moment.
    const similar = await call('list networks', abortSignal =>
      engine.docker.listNetworks({ filters: { name: [name] }, abortSignal }),
    )
    const [_oldest, ...others] = similar
      .filter(network => network.Name === name)
      .sort((a, b) => compareText(`${a.Created} ${a.Id}`, `${b.Created} ${b.Id}`))
    for (const { Id } of others) await remove(Id)
  }

  const ensure = (name: string, cluster: string, network: PodNetwork): Promise<void> => {
    const known = beingMade.get(name)
    if (known !== undefined) return known
    const made = make(name, cluster, network).finally(() => beingMade.delete(name))
    beingMade.set(name, made)
    return made
  }

  const join = async (name: string, container: string, aliases: readonly string[]): Promise<void> => {
    await call('connect a container', abortSignal => {
      const EndpointConfig = { Aliases: [...aliases] }
      const options = { Container: container, EndpointConfig, abortSignal }
      return engine.docker.getNetwork(name).connect(options)
    })
  }

  const connect = async ({ cluster }: PodKey, network: PodNetwork, container: string): Promise<void> => {
    const name = engineName(cluster, network)
    await ensure(name, cluster, network)
    await join(name, container, network.aliases)
  }

  const disconnect = async (name: string, container: string): Promise<void> => {
    await call('disconnect a container', abortSignal => {
      const options = { Container: container, abortSignal }
      return engine.docker.getNetwork(name).disconnect(options)
    })
  }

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
    async change(key, { Id }, wanted) {
      const { NetworkSettings } = await inspectContainer(engine, Id)
      const present = new Map(Object.entries(NetworkSettings.Networks))
      const names = new Map(wanted.map(network => [engineName(key.cluster, network), network]))
      const isRight = (name: string): boolean =>
        names.get(name)?.aliases.every(alias => present.get(name)?.Aliases?.includes(alias)) === true
      const former = [...present.keys()].filter(name => name.startsWith(PREFIX) && !isRight(name))
      // It keeps its ports, and its way out, only while it is in some network.
      const isLast = present.size === former.length
      if (isLast && names.size === 0) await join(DEFAULT, Id, [])
      if (present.has(DEFAULT) && isInternalOnly(wanted)) await disconnect(DEFAULT, Id)
      for (const name of former) {
        await disconnect(name, Id)
        if (!names.has(name) && !(await isUsed(name))) await remove(name)
      }
      for (const [name, network] of names) if (!isRight(name)) await connect(key, network, Id)
    },
    async leave({ NetworkSettings }) {
      for (const name of Object.keys(NetworkSettings?.Networks ?? {}))
        if (name.startsWith(PREFIX) && !(await isUsed(name))) await remove(name)
    },
  }
}
