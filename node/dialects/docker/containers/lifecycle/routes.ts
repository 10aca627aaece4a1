/** From `docker create` to `docker rm`: plain containers, and the pods of other workloads as far as they can be steered one by one. */

import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { Answer, Handler, Method, Route } from '../../../../api/requests/route.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import type { DockerDeps } from '../../deps.ts'
import { boolOf, countOf } from '../../parameters.ts'
import type { Container } from '../containers.ts'
import { findContainer } from '../find.ts'
import { whyLinked } from '../links.ts'
import { createContainer } from './create.ts'
import { pauseContainer } from './engine-verb.ts'
import { isStopSignal, killContainer } from './kill.ts'
import { renameContainer } from './names.ts'
import { pruneContainers, removeContainer } from './remove.ts'
import { startContainer } from './start.ts'
import { isUp, restartContainer, stopBySignal, stopContainer } from './stop.ts'
import { updateContainer } from './update.ts'

type Act = (request: ApiRequest, container: Container) => Promise<Answer>

export const lifecycleRoutes = (deps: DockerDeps): readonly Route[] => {
  const route = (method: Method, path: string, handler: Handler): Route => ({
    method,
    path: `/containers${path}`,
    access: { role: 'operator', scope: 'namespace' },
    handler,
  })
  const verb = (method: Method, path: string, act: Act): Route =>
    route(method, `/:name${path}`, (request, { name = '' }) =>
      act(request, findContainer(deps.gateway.state(), name, request.caller)),
    )
  const remove: (request: ApiRequest, name: string) => Promise<Answer> = async (request, name) => {
    const state = deps.gateway.state()
    if (boolOf(request, 'link')) throw whyLinked(state, name, request.caller)
    return removeContainer(deps, request, findContainer(state, name, request.caller), {
      isForced: boolOf(request, 'force'),
      withVolumes: boolOf(request, 'v'),
    })
  }
  return [
    route('POST', '/create', request => createContainer(deps, request)),
    route('POST', '/prune', request => pruneContainers(deps, request)),
    {
      ...verb('POST', '/start', (request, container) => startContainer(deps, request, container)),
      isOptimistic: true,
    },
    verb('POST', '/stop', (request, container) => {
      const { signal = '' } = request.query
      return signal === '' || isStopSignal(signal, container)
        ? stopContainer(deps, request, container, graceOf(request))
        : stopBySignal(deps, request, container, { signal, graceMs: graceOf(request) })
    }),
    verb('POST', '/restart', (request, container) => {
      const { signal = '' } = request.query
      if (signal === '' || isStopSignal(signal, container) || !isUp(container))
        return restartContainer(deps, request, container, graceOf(request))
      throw conflict({
        message: `Cannot restart container ${container.id} by ${signal}`,
        why: 'nodes restart containers by their own stop signal',
        try: 'docker stop with that signal, and docker start',
      })
    }),
    verb('POST', '/kill', (request, container) => killContainer(deps, request, container)),
    verb('POST', '/pause', (request, container) => {
      checkRunning(container)
      return pauseContainer(deps, request, container, 'pause')
    }),
    verb('POST', '/unpause', (request, container) => {
      if (isUp(container)) return pauseContainer(deps, request, container, 'unpause')
      throw conflict(`Container ${container.id} is not paused`)
    }),
    verb('POST', '/rename', (request, container) => renameContainer(deps, request, container)),
    verb('POST', '/update', (request, container) => updateContainer(deps, request, container)),
    route('DELETE', '/:name', (request, { name = '' }) => remove(request, name)),
    // The name of a link, `web/db`, as docker sends it.
    route('DELETE', '/*', (request, { '*': name = '' }) => remove(request, name)),
  ]
}

const checkRunning = (container: Container): void => {
  if (!isUp(container)) throw conflict(`Container ${container.id} is not running`)
}

const MS_PER_SECOND = 1_000
const GRACE_MS_MAX = 24 * 3_600 * MS_PER_SECOND

/** Below 0: without an end, as far as there is such a time. */
const graceOf = (request: ApiRequest): number | undefined => {
  if ((request.query.t ?? '').startsWith('-')) return GRACE_MS_MAX
  const seconds = countOf(request, 't')
  return seconds === null ? undefined : seconds * MS_PER_SECOND
}
