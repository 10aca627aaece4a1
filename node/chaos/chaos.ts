/** Breaks this node on purpose: holds the faults that go on, and what runs into them. */
import { spawn } from 'node:child_process'
import type { DiskProblem } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { NodeConfig } from '../config.ts'
import type { Log } from '../diagnostics/log.ts'
import { textOf } from '../transport/host-port.ts'
import type { Identity } from '../transport/identity.ts'
import { createLibp2pTransport } from '../transport/libp2p.ts'
import type { PeerId, Transport } from '../transport/transport.ts'
import { brokenTransport } from './broken-transport.ts'
import type { Chaos, Fault } from './fault.ts'

type WatchDisks = (onChange: (problem: DiskProblem | null) => void) => () => void

export type BreakableNode = Chaos & {
  breakTransport(transport: Transport): Transport
  breakClock(clock: Clock): Clock
  breakDisks(watch: WatchDisks): WatchDisks
}

export type ChaosDeps = {
  readonly clock: Clock
  readonly log: Log
  /** Tests give their own. */
  readonly ends?: { readonly kill: typeof killAndReturn; readonly pause: typeof standStill }
}

/** The reply to the request still has to leave. */
const REPLY_MS = 100

export const createChaos = ({
  clock,
  log,
  ends = { kill: killAndReturn, pause: standStill },
}: ChaosDeps): BreakableNode => {
  const present = new Map<Fault['type'], { readonly fault: Fault; readonly cancel: () => void }>()
  let onDisk = (): void => undefined

  const faultOf = <Type extends Fault['type']>(type: Type): Extract<Fault, { type: Type }> | null =>
    (present.get(type)?.fault as Extract<Fault, { type: Type }> | undefined) ?? null

  const end = (type: Fault['type']): void => {
    present.get(type)?.cancel()
    present.delete(type)
    log.warn('fault on purpose has ended', { type })
    if (type === 'disk-full') onDisk()
  }

  const isCutOff = (peer: PeerId): boolean => {
    const fault = faultOf('cut-off')
    return fault !== null && (fault.from === null || fault.from.includes(peer))
  }

  return {
    inflict(fault, forMs) {
      log.warn('fault on purpose', { ...fault, forMs })
      if (fault.type === 'kill') return void clock.after(REPLY_MS, () => ends.kill(forMs))
      if (fault.type === 'pause') return void clock.after(REPLY_MS, () => ends.pause(forMs))
      present.get(fault.type)?.cancel()
      present.set(fault.type, { fault, cancel: clock.after(forMs, () => end(fault.type)) })
      if (fault.type === 'disk-full') onDisk()
    },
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

/** Ends a fault of the whole program, since this process cannot. */
const helper = (script: string, seconds: number, words: readonly string[]): void => {
  const child = spawn('/bin/sh', ['-c', script, 'sh', String(seconds), ...words], {
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  child.unref()
}

/**
 * Whether a service manager starts this program again. Tutti's own unit sets the first variable, and systemd the second. Its others also
 * reach terminals, and the nodes that people start there.
 */
export const isService = (
  { TUTTI_START, SYSTEMD_EXEC_PID }: NodeJS.ProcessEnv = process.env,
  pid = process.pid,
): boolean => TUTTI_START !== undefined || SYSTEMD_EXEC_PID === String(pid)

/** As `kill -9`. After the time it starts as it was started. */
const killAndReturn = (forMs: number): void => {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  if (!isService()) helper('sleep "$1"; shift; exec "$@"', forMs / 1_000, command)
  process.kill(process.pid, 'SIGKILL')
}

const standStill = (forMs: number): void => {
  helper('kill -STOP "$2"; sleep "$1"; kill -CONT "$2"', forMs / 1_000, [String(process.pid)])
}

export type OpenedTransport = {
  readonly transport: Transport
  /** Null: nothing may be broken. */
  readonly chaos: BreakableNode | null
}

/** Opens the connections to other nodes. Where the node's label allows it, they can be broken on purpose. */
export const openTransport = async (
  { listen, labels }: NodeConfig,
  { privateKey }: Identity,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<OpenedTransport> => {
  const transport = await createLibp2pTransport({ privateKey, listen: textOf(listen), clock, log })
  const chaos = labels.chaos === 'allowed' ? createChaos({ clock, log }) : null
  return { transport: chaos?.breakTransport(transport) ?? transport, chaos }
}
