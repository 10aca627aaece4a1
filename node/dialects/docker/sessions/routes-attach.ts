/** `docker attach` and `docker wait`: a container's output and its exit code. */
import { isEnded } from '../../../../scheduler/index.ts'
import { VIEWER } from '../../../api/operations/operation.ts'
import { SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'
import { byEngine } from '../containers/lifecycle/engine-verb.ts'
import { watchContainer } from '../containers/lifecycle/watch.ts'
import type { Container } from '../model/containers.ts'
import { findContainer } from '../model/find.ts'
import { type ContainerState, exitCodeOf, stateOf } from '../model/state.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { parseDetachKeys, pipeSession, streamTypeFor, writeFailure } from '../protocol/hijack.ts'
import { boolOf, countOf } from '../protocol/parameters.ts'
import { isApiBelow } from '../protocol/versions.ts'
import { type AttachRequest, attachToNext, open, sendEarlierOutput, streamsOf } from './attach.ts'

/** The valid wait conditions. Before API 1.42, any other value means the default. */
const CONDITIONS = ['', 'not-running', 'next-exit', 'removed']

/** The states that prevent an attach, with Docker's wording. */
const ATTACH_ERRORS: Readonly<Partial<Record<ContainerState, string>>> = {
  paused: 'is paused, unpause the container before attach',
  restarting: 'is restarting, wait until the container is running',
}

export const attachRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway } = deps
  return [
    route('POST', '/containers/:name/wait', VIEWER, (request, { name = '' }) => {
      const { condition = '' } = request.query
      if (!isApiBelow(request, '1.42') && !CONDITIONS.includes(condition))
        throw invalid(`invalid condition: "${condition}"`)
      return {
        status: 200,
        headers: { 'content-type': 'application/json' },
        body: waitForExit(deps, findContainer(gateway.state(), name, request.caller), request),
      }
    }),
    route('POST', '/containers/:name/attach', SESSION_ACCESS.attach, async (request, { name = '' }) => {
      const { index } = gateway.state()
      const container = findContainer(gateway.state(), name, request.caller)
      const state = stateOf(container)
      const error = ATTACH_ERRORS[state]
      if (error !== undefined) throw conflict(`container ${name} ${error}`)
      const versions = watchContainer(gateway, container, { fromIndex: index + 1, signal: request.signal })
      const streams: AttachRequest = {
        stdin: boolOf(request, 'stdin'),
        stdout: boolOf(request, 'stdout'),
        stderr: boolOf(request, 'stderr'),
        detachKeys: parseDetachKeys(request.query.detachKeys),
      }
      const [hasLogs, isFollowed] = [boolOf(request, 'logs'), boolOf(request, 'stream')]
      const session = isFollowed && state === 'running' ? await open(deps, request, container, hasLogs) : null
      return {
        status: 101,
        headers: { 'content-type': streamTypeFor(request, container.spec?.tty === true) },
        async connect(connection) {
          const shape = streamsOf(container, streams)
          try {
            if (session !== null) return void (await pipeSession(session, connection, shape))
            if (hasLogs && state !== 'created')
              await sendEarlierOutput(deps, request, container, connection, streams)
            if (isFollowed) await attachToNext(deps, request, versions, connection, { ...streams, index })
          } catch (thrown) {
            writeFailure(connection, shape, thrown)
          }
        },
      }
    }),
    route('POST', '/containers/:name/resize', SESSION_ACCESS.attach, async (request, { name = '' }) => {
      const container = findContainer(gateway.state(), name, request.caller)
      if (stateOf(container) !== 'running') throw conflict(`Container ${container.id} is not running`)
      const [h, w] = [String(countOf(request, 'h') ?? 0), String(countOf(request, 'w') ?? 0)]
      return byEngine(deps, request, container, 'resize', { h: [h], w: [w] })
    }),
  ]
}

/**
 * Yields the exit code as one line of JSON. The response headers are sent first, because clients wait for them before
 * they start the container.
 */
export const waitForExit = (
  { gateway }: Pick<DockerDeps, 'gateway'>,
  container: Container,
  { query, signal }: Pick<ApiRequest, 'query' | 'signal'>,
): AsyncGenerator<string> => {
  const fromIndex = gateway.state().index + 1
  const versions = watchContainer(gateway, container, { fromIndex, signal })
  return awaitExit(versions, container, { condition: query.condition, signal })
}

async function* awaitExit(
  versions: AsyncIterable<Container | null>,
  container: Container,
  { condition, signal }: { readonly condition: string | undefined; readonly signal: AbortSignal },
): AsyncGenerator<string> {
  const isUp = ['running', 'restarting', 'paused'].includes(stateOf(container))
  // As in Docker, any other condition means the default, `not-running`.
  const isAwaited = condition === 'next-exit' || condition === 'removed' || isUp
  let last = container
  if (isAwaited)
    for await (const next of versions) {
      if (next === null) break
      const hasExited = exitKeyOf(next) !== exitKeyOf(last) && isNewExit(next)
      last = next
      if (hasExited && condition !== 'removed') break
    }
  if (signal.aborted) return
  yield `${JSON.stringify({ StatusCode: exitCodeOf(last), Error: null })}\n`
}

/** Returns a key that changes with each exit. */
const exitKeyOf = ({ pod, status }: Container): string =>
  `${pod.id} ${status?.restarts ?? 0} ${isEnded(pod.state) || status?.state === 'exited'}`

const isNewExit = ({ pod, status }: Container): boolean =>
  isEnded(pod.state) || status?.state === 'exited' || (status?.restarts ?? 0) > 0
