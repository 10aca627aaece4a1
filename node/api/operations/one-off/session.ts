/**
 * Runs a one-off command as a session: creates the workload, attaches to its pod from the first byte of output, and
 * removes the workload afterwards.
 */
import {
  type ContainerStatus,
  isEnded,
  type Pod,
  podsOfWorkload,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { createNotifier, pause } from '../../../async/stream.ts'
import { Failure, failureOf, hasCode, messageOf } from '../../../diagnostics/errors.ts'
import type { Frame, Session } from '../../../runtime/session.ts'
import { recordAuditEvent } from '../operation.ts'
import type { Admitted, OneOffDeps } from './admit.ts'

/** If the start takes longer than this, the reason is printed on stderr. */
const QUIET_MS = 5_000
/** How long the pod may be unschedulable before the command fails. A node may be about to join or to free capacity. */
const PENDING_MS_MAX = 10_000
const TICK_MS = 1_000
/** Each attempt waits for a leader for up to the write timeout. */
const REMOVE_ATTEMPTS_MAX = 3
/** The exit code that shells and Docker use for "command not found". */
const EXIT_NOT_FOUND = 127

/** Nothing happens until the frames are read. They must be read to the end, even after `close`. */
export const openOneOff = (deps: OneOffDeps, admitted: Admitted): Session =>
  new OneOff(deps, admitted).session

type Progress = {
  readonly pod: Pod | undefined
  readonly status: ContainerStatus | undefined
}

class OneOff {
  readonly #deps: OneOffDeps
  readonly #call: Admitted['call']
  readonly #spec: WorkloadSpec
  readonly #main: WorkloadSpec['pod']['containers'][number]
  readonly #closing = new AbortController()
  readonly #signal: AbortSignal
  /** Resolves with the attach session, or with null if the command never started. */
  readonly #attached = Promise.withResolvers<Session | null>()
  readonly #changes = createNotifier()
  #createdIndex = 0

  constructor(deps: OneOffDeps, { call, spec }: Admitted) {
    this.#deps = deps
    this.#call = call
    this.#spec = spec
    this.#main = spec.pod.containers.find(({ role }) => role === undefined)!
    this.#signal = AbortSignal.any([call.signal, this.#closing.signal])
  }

  get session(): Session {
    return {
      frames: this.#frames(),
      write: async frame => (await this.#attached.promise)?.write(frame),
      close: () => this.#closing.abort(),
    }
  }

  async *#frames(): AsyncGenerator<Frame> {
    const unsubscribe = this.#deps.gateway.subscribe(this.#changes.notify)
    let code: number
    try {
      await this.#create()
      code = yield* this.#run()
    } finally {
      unsubscribe()
      this.#closing.abort()
      this.#attached.resolve(null)
      await this.#remove()
    }
    yield { type: 'exit', code }
  }

  async #create(): Promise<void> {
    this.#checkOpen()
    const input = { spec: this.#spec, keepsCount: false, checkIndex: 0 }
    this.#createdIndex = (await this.#deps.operations.workloads.apply.run(this.#call, input)).index
    const detail = JSON.stringify(this.#main.command)
    recordAuditEvent(this.#deps, this.#call, { action: 'run', target: `workload/${this.#spec.name}`, detail })
  }

  /** Returns the exit code. */
  async *#run(): AsyncGenerator<Frame, number> {
    const pod = yield* this.#awaitStart()
    if (pod === null) return EXIT_NOT_FOUND
    try {
      const request = { type: 'attach', pod: pod.id, container: this.#main.name, fromStart: true } as const
      const session = await this.#deps.openSession(request, { signal: this.#signal })
      this.#attached.resolve(session)
      for await (const frame of session.frames) {
        if (frame.type !== 'exit') yield frame
        else if (frame.code !== null) return frame.code
      }
      return await this.#awaitExitCode()
    } catch (thrown) {
      const { code, message } = failureOf(thrown)
      throw new Failure(code, {
        message: `the result of ${this.#spec.name} is unknown: ${message}`,
        why: 'the command has started and may have done a part of its work; it is stopped, and not run again',
        try: 'check what it has done before you repeat it',
      })
    }
  }

  /** Returns the started pod, or null if the command was not found in the container. */
  async *#awaitStart(): AsyncGenerator<Frame, Pod | null> {
    const { clock, gateway } = this.#deps
    const { name } = this.#spec
    const sinceMs = clock.monotonicMs()
    let reported: string | null = null
    for (;;) {
      const changed = this.#changes.next()
      const { pod, status } = this.#progress()
      if (pod !== undefined && status?.runtimeId != null) return pod
      if (status?.trouble?.type === 'command') {
        yield this.#note(status.trouble.text)
        return null
      }
      const waitedMs = clock.monotonicMs() - sinceMs
      const pending = gateway.state().workloads.get(name)?.pending[0]?.reason
      if (pod === undefined && pending !== undefined && waitedMs >= PENDING_MS_MAX)
        throw new Failure('E_PLACEMENT', {
          message: `no node can run ${name}`,
          why: pending,
          try: 'tutti nodes',
        })
      if (pod !== undefined) this.#checkStartable(pod)
      const reason = pod?.reason ?? pending ?? null
      if (waitedMs >= QUIET_MS && reason !== null && reason !== reported) {
        reported = reason
        yield this.#note(reason)
      }
      await this.#nextChange(changed)
    }
  }

  /**
   * Fails fast on a missing config or secret. A service's pod would wait for it, but here a user or script is blocked.
   */
  #checkStartable(pod: Pod): void {
    if (!isEnded(pod.state) && !pod.containers.some(({ trouble }) => trouble?.type === 'config')) return
    throw new Failure('E_DEPLOY_FAILED', {
      message: `${this.#spec.name} could not start`,
      why: pod.reason ?? `its pod is ${pod.state}`,
      try: 'tutti events',
    })
  }

  /**
   * Reads the exit code from the node's status report, because the runtime may have removed the container before the
   * session could query it.
   */
  async #awaitExitCode(): Promise<number> {
    for (;;) {
      const changed = this.#changes.next()
      const { pod, status } = this.#progress()
      if (status?.exitCode != null) return status.exitCode
      if (pod === undefined || isEnded(pod.state))
        throw new Failure('E_DEPLOY_FAILED', pod?.reason ?? 'its pod has ended without an exit code')
      await this.#nextChange(changed)
    }
  }

  /** Returns the current pod and container status. Throws if no further progress is possible. */
  #progress(): Progress {
    this.#checkOpen()
    const state = this.#deps.gateway.state()
    const { name } = this.#spec
    const row = state.workloads.get(name)
    if (row?.createdIndex !== this.#createdIndex) throw new Failure('E_CONFLICT', `${name} was removed`)
    const [pod] = podsOfWorkload(state, name)
    if (pod === undefined && row.stopped) throw new Failure('E_CONFLICT', `${name} was stopped`)
    const node = pod && state.nodes.get(pod.node)
    if (node !== undefined && node.state !== 'alive')
      throw new Failure('E_UNREACHABLE', {
        message: `node ${node.name} of ${name} is ${node.state}`,
        why: 'the command may have started there; it is not run again',
        try: 'tutti nodes',
      })
    return { pod, status: pod?.containers.find(({ name }) => name === this.#main.name) }
  }

  #checkOpen(): void {
    if (this.#signal.aborted) throw new Failure('E_UNREACHABLE', 'the session was closed')
  }

  async #nextChange(changed: Promise<void>): Promise<void> {
    const timer = new AbortController()
    await Promise.race([
      changed,
      pause(this.#deps.clock, TICK_MS, AbortSignal.any([timer.signal, this.#signal])),
    ])
    timer.abort()
  }

  #note(text: string): Frame {
    const line = `tutti: ${text.replace(/\p{C}/gu, ' ')}${this.#main.tty ? '\r\n' : '\n'}`
    return { type: 'data', stream: 'stderr', bytes: Buffer.from(line) }
  }

  /** Never throws, because the exit code matters more and the leader garbage-collects finished workloads. */
  async #remove(): Promise<void> {
    const { gateway, operations, log } = this.#deps
    const { name } = this.#spec
    const call = { ...this.#call, requestId: `${this.#call.requestId}.remove` }
    for (let attempt = 1; attempt <= REMOVE_ATTEMPTS_MAX; attempt++) {
      if (gateway.state().workloads.get(name)?.createdIndex !== this.#createdIndex) return
      try {
        return void (await operations.workloads.remove.run(call, { name }))
      } catch (thrown) {
        if (hasCode(thrown, 'E_NOT_FOUND')) return
        log.warn('one-off command not removed', { workload: name, attempt, error: messageOf(thrown) })
      }
    }
  }
}
