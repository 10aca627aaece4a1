/** Runs an ephemeral container of `kubectl debug` on the pod's node when a client attaches to it. */
import { namespaceOf, type Pod } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import { Failure, failureOf } from '../../../../../diagnostics/errors.ts'
import type { Frame, Session, SessionRequest } from '../../../../../runtime/session.ts'
import { badRequest } from '../../../core/errors.ts'
import type { KubernetesDeps } from '../../../core/kind.ts'
import { timeOf } from '../../../core/row-metadata.ts'
import { mapsOf } from '../../../validation/rules.ts'
import { type Debugger, debuggersOf } from '../view/debuggers.ts'
import { podObject } from '../view/object.ts'
import { findPodView } from '../view/pod-views.ts'
import { type PodMetadata, writeDebuggers } from './kind.ts'

/** The exit code recorded when the client disconnects. */
const KILLED_CODE = 137
/** The exit code recorded when the container fails to start. */
const FAILED_CODE = 128
const WRITES_MAX = 5

export type DebugSession = {
  readonly input: SessionRequest
  /** Opens the session, and records its exit code in the pod's status when it ends. */
  recordExit(open: () => Promise<Session>): Promise<Session>
}

const stringsIn = (spec: JsonMap, field: string): readonly string[] =>
  (spec[field] ?? []) as readonly string[]

const requestOf = (pod: Pod, spec: JsonMap): SessionRequest => ({
  type: 'debug',
  pod: pod.id,
  container: spec.targetContainerName ? String(spec.targetContainerName) : null,
  image: String(spec.image),
  command: [...stringsIn(spec, 'command'), ...stringsIn(spec, 'args')],
  env: Object.fromEntries(mapsOf(spec, 'env').map(({ name, value }) => [String(name), String(value ?? '')])),
  tty: spec.tty === true,
})

/**
 * `name` is the pod's name. Null if the pod has no such ephemeral container. Throws 400 if the container has
 * terminated.
 */
export const debugSessionOf = (
  deps: KubernetesDeps,
  request: ApiRequest,
  pod: Pod,
  { name, container }: { readonly name: string; readonly container: string },
): DebugSession | null => {
  const state = deps.gateway.state()
  const view = findPodView(state, namespaceOf(pod.workload), name)
  if (view === null) return null
  const { metadata } = podObject(state, view)
  const found = debuggersOf(state, metadata).find(({ spec }) => spec.name === container)
  if (found === undefined) return null
  if (found.end !== undefined) throw badRequest(`container ${container} of pod ${name} has terminated`)
  const record = (end: End): Promise<void> =>
    writeEnd(deps, request, { metadata, container }, end).catch(error =>
      deps.log.warn('failed to record the exit of a debug container', { pod: name, container, error }),
    )
  return {
    input: requestOf(pod, found.spec),
    async recordExit(open) {
      const session = await open().catch(async thrown => {
        await record({ exitCode: FAILED_CODE, message: failureOf(thrown).message })
        throw thrown
      })
      return { ...session, frames: recordExit(session.frames, record) }
    },
  }
}

type End = Pick<NonNullable<Debugger['end']>, 'exitCode' | 'message'>

async function* recordExit(
  frames: AsyncIterable<Frame>,
  record: (end: End) => Promise<void>,
): AsyncGenerator<Frame> {
  let isRecorded = false
  try {
    for await (const frame of frames) {
      if (frame.type === 'exit') {
        isRecorded = true
        await record({ exitCode: frame.code ?? KILLED_CODE })
      }
      yield frame
    }
  } finally {
    if (!isRecorded) await record({ exitCode: KILLED_CODE })
  }
}

const writeEnd = async (
  deps: KubernetesDeps,
  request: ApiRequest,
  { metadata, container }: { readonly metadata: PodMetadata; readonly container: string },
  how: End,
): Promise<void> => {
  const end = { ...how, finishedAt: timeOf(deps.clock.wallMs()) }
  for (let count = 1; ; count++) {
    // Each attempt needs its own request ID, and a new signal so that it runs even after the client disconnected.
    const { signal } = new AbortController()
    const own = { ...request, requestId: `${request.requestId}.${count}`, signal }
    try {
      return await writeDebuggers(deps, own, metadata, current =>
        current.map(one => (one.spec.name === container ? { ...one, end } : one)),
      )
    } catch (thrown) {
      const mayRetry = thrown instanceof Failure && thrown.code === 'E_CONFLICT' && count < WRITES_MAX
      if (!mayRetry) throw thrown
    }
  }
}
