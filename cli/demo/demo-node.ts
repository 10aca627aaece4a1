/** One node of the demo: a separate `tutti start` process with its own loopback address and data directory. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { StatusView } from '../../node/dialects/native/schema/api.ts'
import { socketPath } from '../../node/files/paths.ts'
import { Client } from '../client/client.ts'
import { listLiveProcesses } from './processes.ts'

const LAUNCHER = fileURLToPath(new URL('../bin.mjs', import.meta.url))
const PEER_PORT = 7701
const API_PORT = 7700
const READY_WITHIN_MS = 60_000
const STOP_WITHIN_MS = 8_000
const KILLED_WITHIN_MS = 30_000
const POLL_MS = 50
const KILL_POLL_MS = 5

export type DemoRuntime = 'process' | 'docker'

export class DemoNode {
  readonly name: string
  readonly address: string
  readonly directory: string
  readonly #log: string
  #child: ChildProcess | null = null

  constructor(name: string, address: string, parentDirectory: string) {
    this.name = name
    this.address = address
    this.directory = join(parentDirectory, name)
    this.#log = join(parentDirectory, `${name}.log`)
  }

  get peerAddress(): string {
    return `${this.address}:${PEER_PORT}`
  }

  get apiAddress(): string {
    return `${this.address}:${API_PORT}`
  }

  get connection(): string {
    return `unix:${socketPath(this.directory)}`
  }

  client(signal: AbortSignal): Client {
    return new Client({ target: { addresses: [this.connection], token: null }, node: null, signal })
  }

  /**
   * Starts the daemon in its own process group, so that Ctrl-C reaches only the demo, which then shuts down in order.
   */
  start(options: {
    readonly runtime: DemoRuntime
    readonly join: string | null
    readonly token: string | null
    /** Additional node labels, as `KEY=VALUE`. */
    readonly labels?: readonly string[]
    /** Overrides the API address, as `HOST:PORT`. */
    readonly api?: string
    /** Path of the `bin.mjs` to run, for starting a different Tutti version. */
    readonly launcher?: string
  }): void {
    const flags = [
      '--name',
      this.name,
      '--data',
      this.directory,
      '--listen',
      this.peerAddress,
      '--api',
      options.api ?? this.apiAddress,
    ]
    const pairs = ['chaos=allowed', ...(options.labels ?? [])]
    const labels = [...pairs.flatMap(pair => ['--label', pair]), '--runtime', options.runtime]
    const join = options.join === null ? [] : ['--join', options.join]
    // People read the demo's logs. Another version may not know the flag.
    if (options.launcher === undefined) flags.push('--log-format', 'text')
    const log = openSync(this.#log, 'a', 0o600)
    this.#child = spawn(
      process.execPath,
      [options.launcher ?? LAUNCHER, 'start', ...flags, ...labels, ...join],
      {
        stdio: ['ignore', log, log],
        detached: true,
        env: {
          ...process.env,
          NO_COLOR: '1',
          ...(options.token === null ? {} : { TUTTI_TOKEN: options.token }),
        },
      },
    )
    closeSync(log)
  }

  /**
   * Resolves once the node responds, has quorum and knows its cluster id. Throws with the end of its log if it exits or
   * times out.
   */
  async ready(signal: AbortSignal): Promise<StatusView> {
    const client = this.client(signal)
    const deadlineMs = performance.now() + READY_WITHIN_MS
    while (performance.now() < deadlineMs) {
      signal.throwIfAborted()
      if (this.hasEnded()) throw this.#startError('it exited during startup')
      const status = await client.status().catch(() => null)
      if (status?.hasQuorum === true && status.clusterId !== '') return status
      await pause(POLL_MS)
    }
    throw this.#startError(`it was not ready within ${READY_WITHIN_MS / 1_000} s`)
  }

  /** The daemon's process id, or null if it is not running. */
  get pid(): number | null {
    return this.hasEnded() ? null : (this.#child?.pid ?? null)
  }

  hasEnded(): boolean {
    return this.#child === null || this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  /** Sends SIGTERM, then SIGKILL after a timeout. Resolves when the process has exited. */
  async stop(): Promise<void> {
    const child = this.#child
    if (child === null || this.hasEnded()) return
    const exited = new Promise<void>(resolve => child.once('exit', () => resolve()))
    child.kill('SIGTERM')
    const killTimer = setTimeout(() => child.pid !== undefined && sigkill(-child.pid), STOP_WITHIN_MS)
    await exited
    clearTimeout(killTimer)
  }

  /**
   * Sends SIGKILL to the process group, and returns when its sockets are closed and its locks are released. It blocks,
   * so that it also works in an exit handler.
   */
  kill(): void {
    const { pid } = this
    if (pid === null) return
    sigkill(-pid)
    const deadlineMs = performance.now() + KILLED_WITHIN_MS
    while (listLiveProcesses().some(({ group }) => group === pid) && performance.now() < deadlineMs)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, KILL_POLL_MS)
    this.#child = null
  }

  #startError(why: string): Failure {
    const logTail = readFileSync(this.#log, 'utf8').trim().split('\n').slice(-12).join('\n    ')
    return new Failure('E_INTERNAL', {
      message: `node ${this.name} did not start`,
      why: `${why}; its log ends with:\n    ${logTail}`,
    })
  }
}

/** Kills a process, or a process group if `pid` is negative. */
export const sigkill = (pid: number): void => {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}

export const pause = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))
