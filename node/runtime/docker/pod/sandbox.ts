/**
 * The pod sandbox, like Kubernetes' pause container. It owns what a pod's containers share: the network namespace, DNS
 * files and published ports. Its process only sleeps, so restarting one container does not disturb the others.
 *
 * A kept container is one that outlives its pod and is restarted by the next pod, as with `docker start`. Its sandbox
 * is kept with it.
 */
import { existsSync } from 'node:fs'
import type { ContainerCreateOptions, ContainerInfo } from 'dockerode'
import type { Dns, PodNetwork } from '../../../../scheduler/index.ts'
import { Failure, failureOf } from '../../../diagnostics/errors.ts'
import { listContainers } from '../../engine/calls.ts'
import type { PodIp } from '../../pod-network.ts'
import type { PodSandbox } from '../../pod-sandbox.ts'
import type { ContainerRun, PodKey } from '../../runtime.ts'
import {
  isLive,
  isRetained,
  isSandbox,
  LABEL,
  podFilter,
  podLabels,
  podOf,
  sandboxNameOf,
} from '../containers.ts'
import { publishing } from '../create-options.ts'
import { addressLabels, type OwnAddresses } from './cluster-address.ts'
import type { CurrentAddresses } from './current-addresses.ts'
import type { PodDeps } from './deps.ts'
import { aliasesIn, dnsOf, nameFilesOf, nameMounts } from './dns-files.ts'
import type { Mounts } from './mounts.ts'
import { createNetworks, isWithoutNetwork } from './networks.ts'
import type { ProgramImage } from './program-image.ts'

/**
 * Disables IPv6 on interfaces that are added later, as engines do. Otherwise programs would look up IPv6 addresses that
 * they cannot reach.
 */
const WITHOUT_IPV6 = existsSync('/proc/sys/net/ipv6') ? { 'net.ipv6.conf.default.disable_ipv6': '1' } : {}

export type Sandbox = {
  readonly id: string
  /** The pod's IP in the cluster network. Null if the engine publishes the pod's ports instead. */
  readonly address: string | null
  /** Resolves when the sandbox runs. The pod's containers may be created earlier, but not started. */
  readonly started: Promise<void>
}

/** A container whose sandbox has exited has no network, even if it is still running. */
export const hasLostSandbox = (info: ContainerInfo, listed: readonly ContainerInfo[]): boolean => {
  const id = info.Labels[LABEL.sandbox]
  return Boolean(id) && !listed.some(other => other.Id === id && isLive(other))
}

/** Whether a kept container can be restarted. If its sandbox was removed, it has lost its network permanently. */
export const canRestart = ({ Labels }: ContainerInfo, listed: readonly ContainerInfo[]): boolean =>
  isRetained(Labels) && (!Labels[LABEL.network] || listed.some(({ Id }) => Id === Labels[LABEL.network]))

/**
 * The pods that have resources to release. A stopped sandbox of kept containers holds nothing that another pod could
 * use.
 */
export const openPodsIn = (listed: readonly ContainerInfo[]): readonly PodKey[] => {
  const kept = new Set(listed.filter(isRetainedContainer).map(({ Labels }) => Labels[LABEL.pod]))
  return listed
    .filter(info => isSandbox(info) && (isLive(info) || !kept.has(info.Labels[LABEL.pod])))
    .map(podOf)
}

const isRetainedContainer = ({ Labels }: ContainerInfo): boolean =>
  isRetained(Labels) && Labels[LABEL.container] !== undefined

/**
 * On an architecture without a pause binary, the pod's first container owns the network. Throws if the pod's settings
 * require a real sandbox.
 */
export const assertNoSandboxNeeded = (
  { hostname: _, fullHostname: __, ...settings }: PodSandbox,
  architecture: string,
): void => {
  const fields = Object.keys(settings)
  if (fields.length === 0) return
  throw new Failure('E_COMMAND_INVALID', {
    message: `This node cannot give a pod ${fields.join(', ')}.`,
    why: `that requires a sandbox, which exists for x64 and arm64, and this engine runs on ${architecture}`,
    try: 'remove these fields, or run the pod on another node',
  })
}

export type Sandboxes = {
  /** Recovers the pod IPs after a daemon restart. `listed` holds all containers of this node. */
  resume(listed: readonly ContainerInfo[]): void
  /** Returns the pod's sandbox. Creates it if it is missing or has exited. `listed` holds the pod's containers. */
  ensure(run: ContainerRun, settings: PodSandbox, listed: readonly ContainerInfo[]): Promise<Sandbox>
  /** Changes the networks of a running pod whose address is from the engine. Does nothing if the pod has exited. */
  joinNetworks(key: PodKey, desired: readonly PodNetwork[]): Promise<void>
  /**
   * Removes the sandbox and the pod's volume helper containers. Idempotent. If the pod has kept containers, only stops
   * the sandbox, because they cannot join another one. Returns whether there are kept containers.
   */
  close(key: PodKey): Promise<boolean>
  /** Kills the containers of an exited sandbox, because they are useless without a network. */
  endUsers(id: string): Promise<void>
}

type SandboxDeps = PodDeps & {
  readonly image: ProgramImage
  readonly addresses: OwnAddresses
  readonly current: CurrentAddresses
  readonly mounts: Pick<Mounts, 'shared'>
}

export const createSandboxes = (deps: SandboxDeps): Sandboxes => {
  const { engine, teardown, launcher, image, abilities, addresses, current, mounts } = deps
  const networks = createNetworks(engine)
  /** Single-flight by pod ID. */
  const pendingCreates = new Map<string, Promise<Sandbox>>()
  /**
   * False once the engine has failed to mount the node's files, as in a virtual machine or a strictly confined package.
   */
  let seesFiles = true

  const endUsers = async (id: string): Promise<void> => {
    const users = await listContainers(engine, { label: [`${LABEL.sandbox}=${id}`] }, false)
    await Promise.all(users.map(user => teardown.stop(user.Id, 0)))
  }

  const sandbox = (id: string, address: string | null, started: Promise<void>): Sandbox => {
    // Prevents an unhandled rejection. Callers that await `started` still get the error.
    started.catch(() => {})
    return { id, address, started }
  }

  const start = async (id: string, run: ContainerRun, ip: PodIp | null): Promise<void> => {
    const isRetained = run.pod.keepsContainers === true
    await launcher.start(id, run.key.podName, { isKept: isRetained })
    if (ip === null) return
    try {
      await addresses.attach(run.key.pod, ip, id)
    } catch (thrown) {
      await (isRetained ? teardown.stop(id, 0) : teardown.remove(id, { force: true, users: 'end' }))
      throw thrown
    }
  }

  const adopt = (info: ContainerInfo, isUp = Promise.resolve()): Sandbox =>
    sandbox(
      info.Id,
      info.Labels[LABEL.address] ?? null,
      isUp.then(() => addresses.keep(info)),
    )

  /**
   * Writes hosts, hostname and resolv.conf, and returns their directory. Returns null if the engine must write them,
   * which takes longer than all the rest of the start.
   */
  const nameFiles = async (run: ContainerRun, settings: PodSandbox, ip: PodIp | null) => {
    if (ip === null || !seesFiles) return null
    const { sharesUsers, marksFiles } = await abilities()
    // With user remapping, root in a container could not modify the files. With SELinux, no container could read them.
    if (!sharesUsers || marksFiles) return null
    return mounts.shared(run.key, nameFilesOf(settings, ip)).catch(() => null)
  }

  const create = async (run: ContainerRun, settings: PodSandbox, ip: PodIp | null): Promise<string> => {
    const { architecture } = await abilities()
    const network = ip === null ? await networks.join(run.key, settings) : {}
    const files = await nameFiles(run, settings, ip)
    const tryCreate = async (names: string | null) => {
      const options = sandboxOptions(run, settings, await image.ensure(architecture), { ip, names })
      const HostConfig = { ...options.HostConfig, ...network.HostConfig }
      const id = await launcher.create(sandboxNameOf(run), { ...options, ...network, HostConfig })
      if (ip === null) await networks.joinOthers(run.key, settings, id)
      return id
    }
    try {
      return await tryCreate(files)
    } catch (thrown) {
      const { code } = failureOf(thrown)
      if (code === 'E_IMAGE_MISSING') {
        image.forget()
        return tryCreate(files)
      }
      if (code !== 'E_COMMAND_INVALID' || files === null) throw thrown
      const id = await tryCreate(null)
      seesFiles = false
      return id
    }
  }

  /** Restarts the sandbox of kept containers. It may get a different IP and different host ports. */
  const restart = async (
    run: ContainerRun,
    settings: PodSandbox,
    previous: ContainerInfo,
  ): Promise<Sandbox> => {
    const { Id, Labels } = previous
    if (!Labels[LABEL.address]) {
      await networks.change(run.key, previous, settings.networks ?? [])
      return sandbox(Id, null, start(Id, run, null))
    }
    const ip = await addresses.open(run, settings)
    if (ip === null)
      throw new Failure('E_RUNTIME_UNAVAILABLE', {
        message: `${run.key.podName} needs an address of its own, and this node gives none now.`,
        why: 'its container was created with one',
        try: 'tutti doctor',
      })
    await nameFiles(run, settings, ip)
    current.note(run.key.pod, addressLabels(run, ip))
    return sandbox(Id, ip.address, start(Id, run, ip))
  }

  const provide = async (
    run: ContainerRun,
    settings: PodSandbox,
    listed: readonly ContainerInfo[],
  ): Promise<Sandbox> => {
    const previous = listed.find(isSandbox)
    if (previous !== undefined && isRetained(previous.Labels)) return restart(run, settings, previous)
    // An earlier daemon crashed between creating and starting this sandbox.
    if (previous?.State === 'created') {
      const isUp = launcher.start(previous.Id, run.key.podName)
      return adopt(previous, isUp)
    }
    if (previous !== undefined) {
      await endUsers(previous.Id)
      await teardown.remove(previous.Id, { force: true, users: 'end' })
    }
    const ip = isWithoutNetwork(settings) ? null : await addresses.open(run, settings)
    try {
      const id = await create(run, settings, ip)
      return sandbox(id, ip?.address ?? null, start(id, run, ip))
    } catch (thrown) {
      // Another container of the pod may have created the sandbox first.
      const found = (await listContainers(engine, { label: podFilter(run.key) }, false)).find(isSandbox)
      if (failureOf(thrown).code !== 'E_NAME_IN_USE' || found === undefined) throw thrown
      return adopt(found)
    }
  }

  return {
    async close(key) {
      const listed = await listContainers(engine, { label: podFilter(key) })
      const hasKept = listed.some(isRetainedContainer)
      for (const info of listed.filter(({ Labels }) => Labels[LABEL.container] === undefined)) {
        if (hasKept && isSandbox(info)) {
          if (isLive(info)) await teardown.stop(info.Id, 0)
          continue
        }
        await teardown.remove(info.Id, { force: true, users: 'wait' })
        await networks.leave(info)
      }
      await addresses.close(key)
      if (!hasKept) current.forget(key.pod)
      return hasKept
    },
    async joinNetworks(key, desired) {
      const running = (await listContainers(engine, { label: podFilter(key) }, false)).find(isSandbox)
      if (running !== undefined && running.Labels[LABEL.address] === undefined)
        await networks.change(key, running, desired)
    },
    async ensure(run, settings, listed) {
      const { pod } = run.key
      const pending = pendingCreates.get(pod)
      if (pending !== undefined) return pending
      const running = listed.find(info => isSandbox(info) && isLive(info))
      if (running !== undefined) return adopt(running)
      const creating = provide(run, settings, listed)
      pendingCreates.set(pod, creating)
      const forget = () => void pendingCreates.delete(pod)
      void creating.then(sandbox => sandbox.started).then(forget, forget)
      return creating
    },
    endUsers,
    resume: addresses.resume,
  }
}

/**
 * `ip` is the pod's IP configuration. If it is null, the engine provides the network and publishes the ports. `names`
 * is the directory with hosts, hostname and resolv.conf, which the pod's other containers inherit from the sandbox.
 */
const sandboxOptions = (
  run: ContainerRun,
  settings: PodSandbox,
  image: string,
  { ip, names }: { readonly ip: PodIp | null; readonly names: string | null },
): ContainerCreateOptions => {
  const { hostNamespaces = [], hostAliases = {} } = settings
  const isOnHost = (name: (typeof hostNamespaces)[number]) => hostNamespaces.includes(name)
  const ports = isOnHost('network') || ip !== null ? null : publishing(run)
  const network = ip === null ? (ports === null ? 'host' : undefined) : 'none'
  const dns = ip === null ? settings.dns : dnsOf(ip, settings.dns)
  const aliases = ip === null ? hostAliases : aliasesIn(ip, settings)
  const sysctls = { ...(names === null ? {} : WITHOUT_IPV6), ...settings.sysctls }
  return {
    Image: image,
    ...(isOnHost('network') || isOnHost('uts') ? {} : { Hostname: settings.hostname, ...domainOf(settings) }),
    Labels: {
      ...podLabels(run.key),
      ...(run.pod.keepsContainers ? { [LABEL.kept]: 'yes' } : {}),
      ...(ip === null ? {} : addressLabels(run, ip)),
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

/** Passes the domain, so that the engine writes the FQDN into the hosts file of its own networks. */
const domainOf = ({ hostname, fullHostname = hostname }: PodSandbox): { readonly Domainname?: string } =>
  fullHostname.startsWith(`${hostname}.`) ? { Domainname: fullHostname.slice(hostname.length + 1) } : {}

const namesByEngine = (aliases: Readonly<Record<string, string>>, dns: Dns = {}) => ({
  ...(dns.servers ? { Dns: [...dns.servers] } : {}),
  ...(dns.search ? { DnsSearch: [...dns.search] } : {}),
  ...(dns.options ? { DnsOptions: [...dns.options] } : {}),
  ExtraHosts: Object.entries(aliases).map(([name, address]) => `${name}:${address}`),
})
