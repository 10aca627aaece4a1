/** What an engine says of itself: its size, the limits that it can hold, and whether its containers can be reached. */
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
    /** Of its storage. */
    readonly Driver?: string
    readonly ServerVersion?: string
    /** Only Podman tells it. */
    readonly BuildahVersion?: string
  }

/** `hasInit` is taken for true until a start fails without one. */
export type KnownEngine = EngineAbilities & {
  hasInit: boolean
  readonly canReach: CanReach
  /** Of the processor, as the engine calls it. */
  readonly architecture: string
  readonly isPodman: boolean
  /** The users of its containers have the same numbers on this machine. */
  readonly sharesUsers: boolean
  /** SELinux: its containers read only the files that it has marked for them. */
  readonly marksFiles: boolean
}

/** `imageDirectory`: where it keeps images and containers, on its own machine; null: it does not say. */
export const describeEngine = async (engine: Engine) => {
  const info = await engineInfo(engine)
  const { NCPU, MemTotal } = info
  const told = {
    'node.os': info.OSType,
    'node.arch': info.Architecture && machineOf(info.Architecture),
    'node.kernel': info.KernelVersion,
    'node.system': info.OperatingSystem,
    'node.storage': info.Driver,
    'node.runtime-version': info.ServerVersion,
  }
  return {
    attributes: Object.fromEntries(
      Object.entries(told).flatMap(([name, text]) => (text ? [[name, text]] : [])),
    ),
    capacity: { cpuMillis: NCPU * 1_000, memoryBytes: MemTotal },
    imageDirectory: findImageDirectory(info),
  }
}

/** Podman tells Go's name of the processor instead of the machine's. */
const MACHINES: Readonly<Record<string, string>> = { amd64: 'x86_64', arm64: 'aarch64' }

const machineOf = (architecture: string): string => MACHINES[architecture] ?? architecture

/** Asks once. */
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
      sharesUsers:
        !info.Rootless && !info.SecurityOptions?.some(option => /^name=(rootless|userns)/.test(option)),
      marksFiles: info.SecurityOptions?.some(option => option.startsWith('name=selinux')) === true,
    }
    return known
  }
}

const engineInfo = (engine: Engine): Promise<EngineInfo> =>
  engine.call('describe itself', abortSignal =>
    (engine.docker.info as (options: object) => Promise<EngineInfo>).call(engine.docker, { abortSignal }),
  )
