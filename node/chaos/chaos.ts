/**
 * Fault injection on this node. Tracks the active faults, and wraps the transport, the clock and the disk watcher so
 * that they exhibit them.
 */
import { spawn } from 'node:child_process'
import type { DiskProblem } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { NodeConfig } from '../config.ts'
import type { Log } from '../diagnostics/log.ts'
import { formatHostPort } from '../transport/host-port.ts'
import type { Identity } from '../transport/identity.ts'
import { createLibp2pTransport } from '../transport/libp2p.ts'
import type { PeerId, Transport } from '../transport/transport.ts'
import { brokenTransport } from './broken-transport.ts'
import type { Chaos, Fault } from './fault.ts'

type WatchDisks = (onChange: (problem: DiskProblem | null) => void) => () => void

export type BreakableNode = Chaos & {
  /** Whether the node is cut off from all others. Its machine must then seem gone, instead of its daemon stalled. */
  isIsolated(): boolean
  breakTransport(transport: Transport): Transport
  breakClock(clock: Clock): Clock
  breakDisks(watch: WatchDisks): WatchDisks
}

export type ChaosDeps = {
  readonly clock: Clock
  readonly log: Log
  /** How to kill and pause the process. Tests inject fakes. */
  readonly ends?: { readonly kill: typeof killAndRestart; readonly pause: typeof suspend }
}

/** Delays a kill or pause, so that the response to the request is sent first. */
const REPLY_MS = 100

export const createChaos = ({
  clock,
  log,
  ends = { kill: killAndRestart, pause: suspend },
}: ChaosDeps): BreakableNode => {
  const active = new Map<Fault['type'], { readonly fault: Fault; readonly cancel: () => void }>()
  let onDisk = (): void => undefined

  const faultOf = <Type extends Fault['type']>(type: Type): Extract<Fault, { type: Type }> | null =>
    (active.get(type)?.fault as Extract<Fault, { type: Type }> | undefined) ?? null

  const end = (type: Fault['type']): void => {
    active.get(type)?.cancel()
    active.delete(type)
    log.warn('injected fault ended', { type })
    if (type === 'disk-full') onDisk()
  }

  const isCutOff = (peer: PeerId): boolean => {
    const fault = faultOf('cut-off')
    return fault !== null && (fault.from === null || fault.from.includes(peer))
  }

  return {
    inflict(fault, forMs) {
      log.warn('fault injected', { ...fault, forMs })
      if (fault.type === 'kill') return void clock.after(REPLY_MS, () => ends.kill(forMs))
      if (fault.type === 'pause') return void clock.after(REPLY_MS, () => ends.pause(forMs))
      active.get(fault.type)?.cancel()
      active.set(fault.type, { fault, cancel: clock.after(forMs, () => end(fault.type)) })
      if (fault.type === 'disk-full') onDisk()
    },
    isIsolated: () => faultOf('cut-off')?.from === null,
    breakTransport: transport =>
      brokenTransport(transport, { clock, isCutOff, delayMs: () => faultOf('slow')?.delayMs ?? 0 }),
    breakClock: base => ({ ...base, wallMs: () => base.wallMs() + (faultOf('clock')?.shiftMs ?? 0) }),
    breakDisks: watch => onChange => {
      let problem: DiskProblem | null = null
      onDisk = () => onChange(faultOf('disk-full') === null ? problem : 'full')
      return watch(found => {
        problem = found
        onDisk()
      })
    },
  }
}

/** Spawns a detached shell that ends a kill or pause fault, because a dead or stopped daemon cannot do that itself. */
const spawnShell = (script: string, seconds: number, args: readonly string[]): void => {
  const child = spawn('/bin/sh', ['-c', script, 'sh', String(seconds), ...args], {
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  child.unref()
}

/**
 * Whether a service manager restarts the daemon. Tutti's own unit sets TUTTI_START, and systemd sets SYSTEMD_EXEC_PID.
 * systemd's other variables are no evidence: terminals inherit them, and so do nodes started by hand.
 */
export const isService = (
  { TUTTI_START, SYSTEMD_EXEC_PID }: NodeJS.ProcessEnv = process.env,
  pid = process.pid,
): boolean => TUTTI_START !== undefined || SYSTEMD_EXEC_PID === String(pid)

/**
 * Sends SIGKILL to this process. After `forMs` a detached shell restarts it with the same command line, unless a
 * service manager does.
 */
const killAndRestart = (forMs: number): void => {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  if (!isService()) spawnShell('sleep "$1"; shift; exec "$@"', forMs / 1_000, command)
  process.kill(process.pid, 'SIGKILL')
}

const suspend = (forMs: number): void => {
  spawnShell('kill -STOP "$2"; sleep "$1"; kill -CONT "$2"', forMs / 1_000, [String(process.pid)])
}

export type OpenedTransport = {
  readonly transport: Transport
  /** Null if this node does not allow fault injection. */
  readonly chaos: BreakableNode | null
}

/** Creates the peer transport. It is wrapped for fault injection if the node has the label `chaos=allowed`. */
export const openTransport = async (
  { listen, labels }: NodeConfig,
  { privateKey }: Identity,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<OpenedTransport> => {
  const chaos = labels.chaos === 'allowed' ? createChaos({ clock, log }) : null
  const isIsolated = (): boolean => chaos?.isIsolated() === true
  const transport = await createLibp2pTransport({
    privateKey,
    listen: formatHostPort(listen),
    clock,
    log,
    isIsolated,
  })
  return { transport: chaos?.breakTransport(transport) ?? transport, chaos }
}
