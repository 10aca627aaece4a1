/** Attaching to a container of `kubectl debug` runs it, on whichever node its pod is. */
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
import { findSeenPod } from '../view/seen-pods.ts'
import { type PodMetadata, writeDebuggers } from './kind.ts'

/** Of a container whose client has gone. */
const KILLED_CODE = 137
/** Of one that could not start. */
const FAILED_CODE = 128
const WRITES_MAX = 5

export type DebugSession = {
  readonly asked: SessionRequest
  /** Opens it. When it ends, clients read from the pod how. */
  tellingEnd(open: () => Promise<Session>): Promise<Session>
}

const textsIn = (spec: JsonMap, field: string): readonly string[] => (spec[field] ?? []) as readonly string[]

const requestOf = (pod: Pod, spec: JsonMap): SessionRequest => ({
  type: 'debug',
  pod: pod.id,
  container: spec.targetContainerName ? String(spec.targetContainerName) : null,
  image: String(spec.image),
  command: [...textsIn(spec, 'command'), ...textsIn(spec, 'args')],
  env: Object.fromEntries(mapsOf(spec, 'env').map(({ name, value }) => [String(name), String(value ?? '')])),
  tty: spec.tty === true,
})

/** `name`: of the pod. Null: `kubectl debug` has made no such container. Throws 400 when it has ended. */
export const debugSessionOf = (
  deps: KubernetesDeps,
  request: ApiRequest,
  pod: Pod,
  { name, container }: { readonly name: string; readonly container: string },
): DebugSession | null => {
  const state = deps.gateway.state()
  const seen = findSeenPod(state, namespaceOf(pod.workload), name)
  if (seen === null) return null
  const { metadata } = podObject(state, seen)
  const found = debuggersOf(state, metadata).find(({ spec }) => spec.name === container)
  if (found === undefined) return null
  if (found.end !== undefined) throw badRequest(`container ${container} of pod ${name} has ended`)
  const tell = (end: End): Promise<void> =>
    writeEnd(deps, request, { metadata, container }, end).catch(error =>
      deps.log.warn('a pod still shows a debug container that has ended', { pod: name, container, error }),
    )
  return {
    asked: requestOf(pod, found.spec),
    async tellingEnd(open) {
      const session = await open().catch(async thrown => {
        await tell({ exitCode: FAILED_CODE, message: failureOf(thrown).message })
        throw thrown
      })
      return { ...session, frames: tellingEnd(session.frames, tell) }
    },
  }
}

type End = Pick<NonNullable<Debugger['end']>, 'exitCode' | 'message'>

async function* tellingEnd(
  frames: AsyncIterable<Frame>,
  tell: (end: End) => Promise<void>,
): AsyncGenerator<Frame> {
  let isTold = false
  try {
    for await (const frame of frames) {
      if (frame.type === 'exit') {
        isTold = true
        await tell({ exitCode: frame.code ?? KILLED_CODE })
      }
      yield frame
    }
  } finally {
    if (!isTold) await tell({ exitCode: KILLED_CODE })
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
    // Each attempt is another write, also when the client has gone.
    const { signal } = new AbortController()
    const own = { ...request, requestId: `${request.requestId}.${count}`, signal }
    try {
      return await writeDebuggers(deps, own, metadata, present =>
        present.map(one => (one.spec.name === container ? { ...one, end } : one)),
      )
    } catch (thrown) {
      const isEarly = thrown instanceof Failure && thrown.code === 'E_CONFLICT' && count < WRITES_MAX
      if (!isEarly) throw thrown
    }
  }
}
