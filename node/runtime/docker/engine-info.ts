/**
 * Reads the engine's `/info`: its capacity, the limits that it can enforce, and whether its containers' addresses are
 * reachable.
 */
import type { Engine } from '../engine/client.ts'
import { findImageDirectory, type StoreInfo } from '../engine/store-directory.ts'
import type { EngineAbilities } from './containers.ts'
import { type CanReach, type EnginePlace, reachFrom } from './probe.ts'

type EngineInfo = EnginePlace &
  StoreInfo & {
    readonly NCPU: number
    readonly MemTotal: number
    readonly CpuCfsQuota?: boolean
    readonly MemoryLimit?: boolean
    readonly PidsLimit?: boolean
    readonly Architecture?: string
    readonly OSType?: string
    readonly KernelVersion?: string
    /** The storage driver. */
    readonly Driver?: string
    readonly ServerVersion?: string
    /** Only Podman reports this field. */
    readonly BuildahVersion?: string
  }

/** `hasInit` is assumed true until a start fails because the init is missing. */
export type KnownEngine = EngineAbilities & {
  hasInit: boolean
  readonly canReach: CanReach
  /** The CPU architecture, as the engine names it. */
  readonly architecture: string
  readonly isPodman: boolean
  /** The directory that holds the engine's volumes, on its own machine. Empty if the engine does not report it. */
  readonly dataDirectory: string
  /** Whether user IDs in containers equal those on the host, which means that there is no user namespace remapping. */
  readonly sharesUsers: boolean
  /** Whether SELinux is on. Containers can then read only the files that the engine has labelled for them. */
  readonly marksFiles: boolean
}

/**
 * `imageDirectory` is where the engine stores images and containers on its own machine, or null if it does not report
 * that.
 */
export const describeEngine = async (engine: Engine) => {
  const info = await engineInfo(engine)
  const { NCPU, MemTotal } = info
  const reported = {
    'node.os': info.OSType,
    'node.arch': info.Architecture && machineOf(info.Architecture),
    'node.kernel': info.KernelVersion,
    'node.system': info.OperatingSystem,
    'node.storage': info.Driver,
    'node.runtime-version': info.ServerVersion,
  }
  return {
    attributes: Object.fromEntries(
      Object.entries(reported).flatMap(([name, text]) => (text ? [[name, text]] : [])),
    ),
    capacity: { cpuMillis: NCPU * 1_000, memoryBytes: MemTotal },
    imageDirectory: findImageDirectory(info),
  }
}

/** Podman reports Go's architecture names instead of those of `uname -m`. */
const MACHINES: Readonly<Record<string, string>> = { amd64: 'x86_64', arm64: 'aarch64' }

const machineOf = (architecture: string): string => MACHINES[architecture] ?? architecture

/** Memoized: queries the engine until one query succeeds. */
export const rememberAbilities = (engine: Engine): (() => Promise<KnownEngine>) => {
  let known: KnownEngine | null = null
  return async () => {
    if (known !== null) return known
    const info = await engineInfo(engine)
    known ??= {
      limitsCpu: info.CpuCfsQuota === true,
      limitsMemory: info.MemoryLimit === true,
      limitsPids: info.PidsLimit === true,
      hasInit: true,
      canReach: reachFrom(info),
      architecture: info.Architecture ?? '',
      isPodman: info.BuildahVersion !== undefined,
      dataDirectory: info.DockerRootDir ?? '',
      sharesUsers:
        !info.Rootless && !info.SecurityOptions?.some(option => /^name=(rootless|userns)/.test(option)),
      marksFiles: info.SecurityOptions?.some(option => option.startsWith('name=selinux')) === true,
    }
    return known
  }
}

const engineInfo = (engine: Engine): Promise<EngineInfo> =>
  engine.call('get system info', abortSignal =>
    (engine.docker.info as (options: object) => Promise<EngineInfo>).call(engine.docker, { abortSignal }),
  )
