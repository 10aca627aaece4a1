/** The routes about the server itself: ping, version, info, disk usage and plugins. */

import { machine, release } from 'node:os'
import { goArchOf } from '../../../api/manifests/architectures.ts'
import { CLUSTER_VIEWER } from '../../../api/operations/operation.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { type Handler, type Route, route } from '../../../api/requests/route.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { componentsOfEngine, settingsOfEngine } from '../engine/settings.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { API_VERSION, clientApiOf, newestFor } from '../protocol/versions.ts'
import { diskUse } from './disk-usage.ts'
import { infoFor, infoOf, type Platform, versionOf } from './view.ts'

const any = { role: 'viewer', scope: 'any' } as const

export const systemRoutes = (deps: DockerDeps): readonly Route[] => {
  const platform: Platform = {
    os: process.platform,
    arch: goArchOf(machine()),
    machine: machine(),
    kernel: release(),
    runtime: `node${process.versions.node}`,
  }
  return [
    route('GET', '/_ping', any, () => ({
      status: 200,
      headers: {
        'api-version': API_VERSION,
        ostype: platform.os,
        'docker-experimental': 'false',
        // Advertises the classic builder, because for BuildKit clients need a direct connection to one engine.
        'builder-version': '1',
        swarm: 'active/manager',
        'cache-control': 'no-cache, no-store, must-revalidate',
        'content-type': 'text/plain; charset=utf-8',
      },
      body: 'OK',
    })),
    route('GET', '/version', any, async request =>
      json(
        versionOf(
          { version: deps.node.version, apiVersion: newestFor(request.headers['user-agent']) },
          platform,
          await componentsOfEngine(deps, request),
        ),
      ),
    ),
    route('GET', '/system/df', CLUSTER_VIEWER, request => diskUse(deps, request)),
    route('GET', '/info', any, async request => {
      const settings = await settingsOfEngine(deps, request)
      const userAgent = request.headers['user-agent']
      const info = infoOf(viewInputOf(deps), request.caller, { platform, settings, userAgent })
      return json(infoFor(info, clientApiOf(request)))
    }),
  ]
}

/** After this 404, `docker inspect` tries the next object type. */
const missing: Handler = (_request, { name }) => {
  throw notFound(`plugin "${name}" not found`)
}

export const OBJECT_ROUTES: readonly Route[] = [
  route('GET', '/plugins', any, () => json([])),
  route('GET', '/plugins/:name/json', any, missing),
]
