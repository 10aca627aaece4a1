/** Builds a request for any route, valid enough to reach the route's handler, based on the path alone. */
import { SESSION_PROTOCOL, TERMINAL_PROTOCOL } from '../../../../node/dialects/native/schema/sessions.ts'
import type { Prng } from '../../prng.ts'
import type { ApiCluster } from '../api-cluster.ts'
import { ask } from '../client.ts'
import type { RawRequest } from './client.ts'
import type { TrackedRoute } from './routes.ts'

const upgrade = (protocol: string, headers: Readonly<Record<string, string>> = {}) => ({
  connection: 'Upgrade',
  upgrade: protocol,
  ...headers,
})

/** The headers with which different clients request a connection upgrade. The first entry requests none. */
export const UPGRADE_HEADERS: readonly Readonly<Record<string, string>>[] = [
  {},
  upgrade('tcp'),
  upgrade(SESSION_PROTOCOL),
  upgrade('SPDY/3.1', { 'x-stream-protocol-version': 'v4.channel.k8s.io, portforward.k8s.io' }),
  upgrade('websocket', {
    'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
    'sec-websocket-version': '13',
    'sec-websocket-protocol': `v4.channel.k8s.io, ${TERMINAL_PROTOCOL}`,
  }),
]

/** The query parameters of sessions and streams in all APIs. Other routes ignore them. */
const QUERY =
  'follow=1&stream=1&stdin=1&stdout=1&stderr=1&watch=1&command=cat&container=main&path=/&port=80&ports=80&target=web'

const DOCKER_EXEC = { Cmd: ['cat'], AttachStdin: true, AttachStdout: true }

/** Request bodies by path prefix, for routes that do nothing without one. */
const BODIES: Readonly<Record<string, object>> = {
  '/tutti/v1/exec/': { command: ['cat'] },
  '/tutti/v1/debug/': {},
  '/tutti/v1/attach/': {},
  '/tutti/v1/forward/': { port: 80 },
  '/containers/:name/exec': DOCKER_EXEC,
  '/api/v1/operator': { type: 'SUBSCRIBE' },
}
const BODY_BYTES_MAX = 100_000

export const requestFor = async (
  { local }: ApiCluster,
  { method, path, dialect }: TrackedRoute,
  { form, dice }: { readonly form: Readonly<Record<string, string>>; readonly dice: Prng },
): Promise<RawRequest> => {
  /** `kind` is the path segment before the name. */
  const nameOf = async (kind: string): Promise<string> => {
    if (kind === 'exec' && dialect === 'docker') {
      const created = await ask(local, '/containers/web.1/exec', { method: 'POST', body: DOCKER_EXEC })
      return created.json<{ readonly Id: string }>().Id
    }
    if (kind === 'containers') return dice.pick(['web.1', 'web.2', 'once'])
    return kind === 'pods' && dialect === 'kubernetes' ? 'box' : 'web'
  }
  const parts: string[] = []
  let kind = ''
  for (const part of path.split('/')) {
    if (part.startsWith('v:apiVersion')) parts.push('v1.41')
    else if (part === ':namespace') parts.push('default')
    else if (part.startsWith(':')) parts.push(await nameOf(kind))
    else parts.push(part.replace('*', 'web/json'))
    if (!part.startsWith(':')) kind = part
  }
  const known = Object.keys(BODIES).find(begin => path.startsWith(begin))
  const text = 'x'.repeat(dice.between(0, BODY_BYTES_MAX))
  const hasBody = method !== 'GET' && method !== 'HEAD'
  return {
    method,
    path: `${parts.join('/')}?${QUERY}${dice.chance(0.3) ? '&node=birch' : ''}`,
    headers: { 'content-type': 'application/json', ...form },
    body: Buffer.from(hasBody ? JSON.stringify(known === undefined ? { text } : BODIES[known]) : ''),
  }
}
