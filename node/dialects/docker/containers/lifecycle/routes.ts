/**
 * The lifecycle routes, from `docker create` to `docker rm`. They serve plain containers, and pods of other workloads
 * where an action can apply to a single pod.
 */

import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { Handler, Method, Route, RouteResult } from '../../../../api/requests/route.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import type { Container } from '../../model/containers.ts'
import { findContainer } from '../../model/find.ts'
import type { Act, DockerDeps } from '../../protocol/deps.ts'
import { boolOf, countOf } from '../../protocol/parameters.ts'
import { unlinkError } from '../links.ts'
import { createContainer } from './create.ts'
import { pauseContainer } from './engine-verb.ts'
import { isStopSignal, killContainer } from './kill.ts'
import { renameContainer } from './names.ts'
import { pruneContainers, removeContainer } from './remove.ts'
import { startContainer } from './start.ts'
import { isUp, restartContainer, stopBySignal, stopContainer } from './stop.ts'
import { updateContainer } from './update.ts'

export const lifecycleRoutes = (deps: DockerDeps): readonly Route[] => {
  const route = (method: Method, path: string, handler: Handler): Route => ({
    method,
    path: `/containers${path}`,
    access: { role: 'operator', scope: 'namespace' },
    handler,
  })
  const verb = (method: Method, path: string, act: Act<[Container]>): Route =>
    route(method, `/:name${path}`, (request, { name = '' }) =>
      act(deps, request, findContainer(deps.gateway.state(), name, request.caller)),
    )
  const remove: (request: ApiRequest, name: string) => Promise<RouteResult> = async (request, name) => {
    const state = deps.gateway.state()
    if (boolOf(request, 'link')) throw unlinkError(state, name, request.caller)
    return removeContainer(deps, request, findContainer(state, name, request.caller), {
      isForced: boolOf(request, 'force'),
      withVolumes: boolOf(request, 'v'),
    })
  }
  return [
    route('POST', '/create', request => createContainer(deps, request)),
    route('POST', '/prune', request => pruneContainers(deps, request)),
    { ...verb('POST', '/start', startContainer), isOptimistic: true },
    verb('POST', '/stop', (_deps, request, container) => {
      const { signal = '' } = request.query
      return signal === '' || isStopSignal(signal, container)
        ? stopContainer(deps, request, container, parseGrace(request))
        : stopBySignal(deps, request, container, { signal, graceMs: parseGrace(request) })
    }),
    verb('POST', '/restart', (_deps, request, container) => {
      const { signal = '' } = request.query
      if (signal === '' || isStopSignal(signal, container) || !isUp(container))
        return restartContainer(deps, request, container, parseGrace(request))
      throw conflict({
        message: `Cannot restart container ${container.id} by ${signal}`,
        why: 'nodes restart containers by their own stop signal',
        try: 'docker stop with that signal, and docker start',
      })
    }),
    verb('POST', '/kill', killContainer),
    verb('POST', '/pause', (_deps, request, container) => {
      if (!isUp(container)) throw conflict(`Container ${container.id} is not running`)
      return pauseContainer(deps, request, container, 'pause')
    }),
    verb('POST', '/unpause', (_deps, request, container) => {
      if (isUp(container)) return pauseContainer(deps, request, container, 'unpause')
      throw conflict(`Container ${container.id} is not paused`)
    }),
    verb('POST', '/rename', renameContainer),
    verb('POST', '/update', updateContainer),
    route('DELETE', '/:name', (request, { name = '' }) => remove(request, name)),
    // The docker CLI sends a link name such as `web/db` with its slash unescaped.
    route('DELETE', '/*', (request, { '*': name = '' }) => remove(request, name)),
  ]
}

const MS_PER_SECOND = 1_000
const GRACE_MS_MAX = 24 * 3_600 * MS_PER_SECOND

/** Parses the grace period `t`. A negative value means no limit, which is approximated by the maximum. */
const parseGrace = (request: ApiRequest): number | undefined => {
  if ((request.query.t ?? '').startsWith('-')) return GRACE_MS_MAX
  const seconds = countOf(request, 't')
  return seconds === null ? undefined : seconds * MS_PER_SECOND
}
