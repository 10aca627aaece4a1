/** What a client asks of the server itself: which version of the API it speaks, and how it is. */
import { machine, release } from 'node:os'
import { goArchOf } from '../../api/manifests/architectures.ts'
import { viewInputOf } from '../../api/operations/view-input.ts'
import { json } from '../../api/requests/reply.ts'
import { type Handler, type Route, route } from '../../api/requests/route.ts'
import { notFound } from '../../diagnostics/errors.ts'
import type { DockerDeps } from './deps.ts'
import { componentsOfEngine, settingsOfEngine } from './own-engine.ts'
import { API_VERSION, dialogueOf, newestFor } from './versions.ts'
import { infoFor, infoOf, type Platform, versionOf } from './view-system.ts'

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
        // The classic one: for BuildKit, clients want a connection to one engine.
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
    route('GET', '/info', any, async request => {
      const settings = await settingsOfEngine(deps, request)
      const userAgent = request.headers['user-agent']
      const info = infoOf(viewInputOf(deps), request.caller, { platform, settings, userAgent })
      return json(infoFor(info, dialogueOf(request)))
    }),
  ]
}

const get = (path: string, handler: Handler): Route => ({ method: 'GET', path, access: any, handler })

/** After this answer, clients look for an object of another kind. */
const missing: Handler = (_request, { name }) => {
  throw notFound(`plugin "${name}" not found`)
}

export const OBJECT_ROUTES: readonly Route[] = [
  get('/plugins', () => json([])),
  get('/plugins/:name/json', missing),
]
