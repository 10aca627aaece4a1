/** The endpoints about the server itself: its version and its health checks. */
import { machine } from 'node:os'
import { goArchOf } from '../../../api/manifests/architectures.ts'
import { json } from '../../../api/requests/reply.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { KubernetesDeps } from '../core/kind.ts'
import { gitVersionOf, KUBERNETES_VERSION } from '../core/version.ts'

const ANYBODY = { role: 'viewer', scope: 'any' } as const

export const publicRoute = (path: string, handler: Route['handler']): Route => ({
  method: 'GET',
  path,
  access: ANYBODY,
  handler,
})

export const serverRoutes = ({ node, gateway }: KubernetesDeps): readonly Route[] => {
  const [major, minor] = KUBERNETES_VERSION.split('.')
  const health = (path: string, isHealthy: () => boolean): Route =>
    publicRoute(path, ({ query }) => {
      const isOk = isHealthy()
      const name = path.slice(1)
      const all = isOk
        ? `[+]state ok\n${name} check passed\n`
        : `[-]quorum failed: the node has no majority of voters, so writes fail\n${name} check failed\n`
      return {
        status: isOk ? 200 : 500,
        headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
        body: isOk && query.verbose === undefined ? 'ok' : all,
      }
    })
  return [
    publicRoute('/version', () =>
      json({
        major,
        minor,
        gitVersion: gitVersionOf(node.version),
        gitCommit: '',
        gitTreeState: 'clean',
        buildDate: '1970-01-01T00:00:00Z',
        goVersion: '',
        compiler: '',
        platform: `${process.platform}/${goArchOf(machine())}`,
      }),
    ),
    health('/healthz', () => true),
    health('/livez', () => true),
    health('/readyz', () => gateway.status().hasQuorum),
  ]
}
