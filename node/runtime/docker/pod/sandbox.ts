/**
 * The sandbox: a container that owns what the containers of a pod share, such as their network, names and published ports.
 * It runs nothing that could end, so a restart of one container disturbs no other.
 */
import { existsSync } from 'node:fs'
import type { ContainerCreateOptions, ContainerInfo } from 'dockerode'
import type { Dns, PodNetwork } from '../../../../scheduler/index.ts'
import { Failure, failureOf } from '../../../diagnostics/errors.ts'
import { listContainers } from '../../engine/calls.ts'
import type { PodPlace } from '../../pod-network.ts'
import type { PodSandbox } from '../../pod-sandbox.ts'
import type { ContainerRun, PodKey } from '../../runtime.ts'
import {
  isKept,
  isLive,
  isSandbox,
  LABEL,
  podFilter,
  podLabels,
  podOf,
  sandboxNameOf,
} from '../containers.ts'
import { publishing } from '../create-options.ts'
import { addressLabels, type OwnAddresses } from './cluster-address.ts'
import type { PresentPlaces } from './current-addresses.ts'
import type { PodDeps } from './deps.ts'
import { aliasesIn, dnsOf, nameFilesOf, nameMounts } from './dns-files.ts'
import type { Mounts } from './mounts.ts'
import { createNetworks, isWithoutNetwork } from './networks.ts'
import type { ProgramImage } from './program-image.ts'

/** Of links to come, as engines do: programs would ask for addresses of a kind that leads nowhere. */
const WITHOUT_IPV6 = existsSync('/proc/sys/net/ipv6') ? { 'net.ipv6.conf.default.disable_ipv6': '1' } : {}

export type Sandbox = {
  readonly id: string
  /** Its own in the network of the cluster. Null: the engine publishes its ports. */
  readonly address: string | null
  /** Containers may be made for it before, and started only then. */
  readonly started: Promise<void>
}

/** A container whose sandbox has ended has no network any more, though it may run. */
export const hasLostSandbox = (info: ContainerInfo, listed: readonly ContainerInfo[]): boolean => {
  const id = info.Labels[LABEL.sandbox]
  return Boolean(id) && !listed.some(other => other.Id === id && isLive(other))
}

/** A kept container whose sandbox was removed has lost its network for good. */
export const canGoOn = ({ Labels }: ContainerInfo, listed: readonly ContainerInfo[]): boolean =>
  isKept(Labels) && (!Labels[LABEL.network] || listed.some(({ Id }) => Id === Labels[LABEL.network]))

/** Kept containers that do not run hold nothing that others could use. */
export const openPodsIn = (listed: readonly ContainerInfo[]): readonly PodKey[] => {
  const kept = new Set(listed.filter(isKeptContainer).map(({ Labels }) => Labels[LABEL.pod]))
  return listed
    .filter(info => isSandbox(info) && (isLive(info) || !kept.has(info.Labels[LABEL.pod])))
    .map(podOf)
}

const isKeptContainer = ({ Labels }: ContainerInfo): boolean =>
  isKept(Labels) && Labels[LABEL.container] !== undefined

/** Where the node has no program for the processor, the pod's first container owns the network. Throws for what takes more. */
export const assertNoSandboxNeeded = (
  { hostname: _, fullHostname: __, ...settings }: PodSandbox,
  architecture: string,
): void => {
  const fields = Object.keys(settings)
  if (fields.length === 0) return
  throw new Failure('E_COMMAND_INVALID', {
    message: `This node cannot give a pod ${fields.join(', ')}.`,
    why: `that takes a program which exists for x64 and arm64, and this engine runs on ${architecture}`,
    try: 'leave these fields out, or run the pod on another node',
  })
}

export type Sandboxes = {
  /** `listed`: all containers of this node. */
  resume(listed: readonly ContainerInfo[]): void
  /** The one of the pod. Made when it is missing, and made anew when it has ended. `listed`: the pod's containers. */
  ensure(run: ContainerRun, settings: PodSandbox, listed: readonly ContainerInfo[]): Promise<Sandbox>
  /** Of a running pod whose engine gave it its address. Fine when it has ended. */
  joinNetworks(key: PodKey, wanted: readonly PodNetwork[]): Promise<void>
  /**
   * Removes it, and containers that serve volumes of the pod. Fine when there is none. With kept containers it only stops, because they
   * can join no other. Returns whether there are any.
   */
  close(key: PodKey): Promise<boolean>
  /** Ends the containers of a sandbox that has ended: without a network they are of no use. */
  endUsers(id: string): Promise<void>
}

type SandboxDeps = PodDeps & {
  readonly image: ProgramImage
  readonly addresses: OwnAddresses
  readonly places: PresentPlaces
  readonly mounts: Pick<Mounts, 'shared'>
}

export const createSandboxes = (parts: SandboxDeps): Sandboxes => {
  const { engine, endings, launcher, image, abilities, addresses, places, mounts } = parts
  const networks = createNetworks(engine)
  /** By pod, while they are made. */
  const beingMade = new Map<string, Promise<Sandbox>>()
  /** An engine in a virtual machine or in a strict package sees other files. */
  let seesFiles = true

  const endUsers = async (id: string): Promise<void> => {
    const users = await listContainers(engine, { label: [`${LABEL.sandbox}=${id}`] }, false)
    await Promise.all(users.map(user => endings.stop(user.Id, 0)))
  }

  const sandbox = (id: string, address: string | null, started: Promise<void>): Sandbox => {
    // Who waits for it hears of it.
    started.catch(() => {})
    return { id, address, started }
  }

  const start = async (id: string, run: ContainerRun, place: PodPlace | null): Promise<void> => {
    const isKept = run.pod.keepsContainers === true
    await launcher.start(id, run.key.podName, { isKept })
    if (place === null) return
    try {
      await addresses.attach(run.key.pod, place, id)
    } catch (thrown) {
      await (isKept ? endings.stop(id, 0) : endings.remove(id, { force: true, users: 'end' }))
      throw thrown
    }
  }

  const kept = (info: ContainerInfo, isUp = Promise.resolve()): Sandbox =>
    sandbox(
      info.Id,
      info.Labels[LABEL.address] ?? null,
      isUp.then(() => addresses.keep(info)),
    )

  /** A directory with the files that name hosts. Null: the engine writes them, which takes it longer than all the rest. */
  const nameFiles = async (run: ContainerRun, settings: PodSandbox, place: PodPlace | null) => {
    if (place === null || !seesFiles) return null
    const { sharesUsers, marksFiles } = await abilities()
    // Else root in a container could not change them, or nobody could read them.
    if (!sharesUsers || marksFiles) return null
    return mounts.shared(run.key, nameFilesOf(settings, place)).catch(() => null)
  }

  const create = async (run: ContainerRun, settings: PodSandbox, place: PodPlace | null): Promise<string> => {
    const { architecture } = await abilities()
    const network = place === null ? await networks.join(run.key, settings) : {}
    const files = await nameFiles(run, settings, place)
    const make = async (names: string | null) => {
      const options = sandboxOptions(run, settings, await image.ensure(architecture), { place, names })
      const HostConfig = { ...options.HostConfig, ...network.HostConfig }
      const id = await launcher.create(sandboxNameOf(run), { ...options, ...network, HostConfig })
      if (place === null) await networks.joinOthers(run.key, settings, id)
      return id
    }
    try {
      return await make(files)
    } catch (thrown) {
      const { code } = failureOf(thrown)
      if (code === 'E_IMAGE_MISSING') {
        image.forget()
        return make(files)
      }
      if (code !== 'E_COMMAND_INVALID' || files === null) throw thrown
      const id = await make(null)
      seesFiles = false
      return id
    }
  }

  /** That of kept containers. It may get another address, and other ports. */
  const startAgain = async (
    run: ContainerRun,
    settings: PodSandbox,
    former: ContainerInfo,
  ): Promise<Sandbox> => {
    const { Id, Labels } = former
    if (!Labels[LABEL.address]) {
      await networks.change(run.key, former, settings.networks ?? [])
      return sandbox(Id, null, start(Id, run, null))
    }
    const place = await addresses.open(run, settings)
    if (place === null)
      throw new Failure('E_RUNTIME_UNAVAILABLE', {
        message: `${run.key.podName} needs an address of its own, and this node gives none now.`,
        why: 'its container was made for one',
        try: 'tutti doctor',
      })
    await nameFiles(run, settings, place)
    places.note(run.key.pod, addressLabels(run, place))
    return sandbox(Id, place.address, start(Id, run, place))
  }

  const make = async (
    run: ContainerRun,
    settings: PodSandbox,
    listed: readonly ContainerInfo[],
  ): Promise<Sandbox> => {
    const former = listed.find(isSandbox)
    if (former !== undefined && isKept(former.Labels)) return startAgain(run, settings, former)
    // Left by a program that died between making and starting it.
    if (former?.State === 'created') {
      const isUp = launcher.start(former.Id, run.key.podName)
      return kept(former, isUp)
    }
    if (former !== undefined) {
      await endUsers(former.Id)
      await endings.remove(former.Id, { force: true, users: 'end' })
    }
    const place = isWithoutNetwork(settings) ? null : await addresses.open(run, settings)
    try {
      const id = await create(run, settings, place)
      return sandbox(id, place?.address ?? null, start(id, run, place))
    } catch (thrown) {
      // Another container of the pod may have been faster.
      const found = (await listContainers(engine, { label: podFilter(run.key) }, false)).find(isSandbox)
      if (failureOf(thrown).code !== 'E_NAME_IN_USE' || found === undefined) throw thrown
      return kept(found)
    }
  }

  return {
    async close(key) {
      const listed = await listContainers(engine, { label: podFilter(key) })
      const hasKept = listed.some(isKeptContainer)
      for (const info of listed.filter(({ Labels }) => Labels[LABEL.container] === undefined)) {
        if (hasKept && isSandbox(info)) {
          if (isLive(info)) await endings.stop(info.Id, 0)
          continue
        }
        await endings.remove(info.Id, { force: true, users: 'wait' })
        await networks.leave(info)
      }
      await addresses.close(key)
      if (!hasKept) places.forget(key.pod)
      return hasKept
    },
    async joinNetworks(key, wanted) {
      const running = (await listContainers(engine, { label: podFilter(key) }, false)).find(isSandbox)
      if (running !== undefined && running.Labels[LABEL.address] === undefined)
        await networks.change(key, running, wanted)
    },
    async ensure(run, settings, listed) {
      const { pod } = run.key
      const underWay = beingMade.get(pod)
      if (underWay !== undefined) return underWay
      const running = listed.find(info => isSandbox(info) && isLive(info))
      if (running !== undefined) return kept(running)
      const making = make(run, settings, listed)
      beingMade.set(pod, making)
      const forget = () => void beingMade.delete(pod)
      void making.then(sandbox => sandbox.started).then(forget, forget)
      return making
    },
    endUsers,
    resume: addresses.resume,
  }
}

/**
 * `place`: its own. Null: the engine gives it one, and publishes the ports. `names`: a directory with the files that name hosts,
 * which the pod's other containers take over from it.
 */
const sandboxOptions = (
  run: ContainerRun,
  settings: PodSandbox,
  image: string,
  { place, names }: { readonly place: PodPlace | null; readonly names: string | null },
): ContainerCreateOptions => {
  const { hostNamespaces = [], hostAliases = {} } = settings
  const isOnHost = (name: (typeof hostNamespaces)[number]) => hostNamespaces.includes(name)
  const ports = isOnHost('network') || place !== null ? null : publishing(run)
  const network = place === null ? (ports === null ? 'host' : undefined) : 'none'
  const dns = place === null ? settings.dns : dnsOf(place, settings.dns)
  const aliases = place === null ? hostAliases : aliasesIn(place, settings)
  const sysctls = { ...(names === null ? {} : WITHOUT_IPV6), ...settings.sysctls }
  return {
    Image: image,
    ...(isOnHost('network') || isOnHost('uts') ? {} : { Hostname: settings.hostname, ...domainOf(settings) }),
    Labels: {
      ...podLabels(run.key),
      ...(run.pod.keepsContainers ? { [LABEL.kept]: 'yes' } : {}),
      ...(place === null ? {} : addressLabels(run, place)),
    },
    ...(ports === null ? {} : { ExposedPorts: ports.exposed }),
    ...(names === null ? {} : { NetworkDisabled: true }),
    HostConfig: {
      ...(network === undefined ? {} : { NetworkMode: network }),
      ...(ports === null ? {} : { PortBindings: ports.bindings }),
      ...(isOnHost('pid') ? { PidMode: 'host' } : {}),
      ...(isOnHost('uts') ? { UTSMode: 'host' } : {}),
      ...(isOnHost('user') ? { UsernsMode: 'host' } : {}),
      IpcMode: isOnHost('ipc') ? 'host' : 'shareable',
      ...(names === null ? namesByEngine(aliases, dns) : { Mounts: nameMounts(names) }),
      ...(Object.keys(sysctls).length === 0 ? {} : { Sysctls: sysctls }),
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
      ReadonlyRootfs: true,
      RestartPolicy: { Name: 'no' },
      LogConfig: { Type: 'none', Config: {} },
    },
  }
}

/** Engines write the whole name into the files of the networks that they make. */
const domainOf = ({ hostname, fullHostname = hostname }: PodSandbox): { readonly Domainname?: string } =>
  fullHostname.startsWith(`${hostname}.`) ? { Domainname: fullHostname.slice(hostname.length + 1) } : {}

const namesByEngine = (aliases: Readonly<Record<string, string>>, dns: Dns = {}) => ({
  ...(dns.servers ? { Dns: [...dns.servers] } : {}),
  ...(dns.search ? { DnsSearch: [...dns.search] } : {}),
  ...(dns.options ? { DnsOptions: [...dns.options] } : {}),
  ExtraHosts: Object.entries(aliases).map(([name, address]) => `${name}:${address}`),
})
