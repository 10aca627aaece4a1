/**
 * The endpoints that need no credentials: the dashboard's files, health checks, and the exchange of a login code for a
 * session.
 */
import type { IncomingMessage } from 'node:http'
import type { Clock } from '../../async/clock.ts'
import { invalid } from '../../diagnostics/errors.ts'
import type { Logins } from '../logins/logins.ts'
import { json, type Reply } from '../requests/reply.ts'
import { type RequestBody, readJson } from './body.ts'

/** Returns null if the request requires authentication. */
export type PublicHandler = (
  request: IncomingMessage,
  body: RequestBody,
) => Reply | Promise<Reply | null> | null

export type PublicDeps = {
  readonly clock: Clock
  readonly logins: Pick<Logins, 'redeem'>
  /** Whether this node is ready to serve cluster requests. */
  isReady(): boolean
  /** Returns null if there is no such file. */
  dashboardFile(path: string): Promise<Reply | null>
}

export const LOGIN_PATH = '/ui/login'

export const createPublicHandler = ({ clock, logins, isReady, dashboardFile }: PublicDeps): PublicHandler => {
  const health = (isHealthy: boolean): Reply => ({
    status: isHealthy ? 200 : 503,
    headers: { 'content-type': 'text/plain' },
    body: isHealthy ? 'ok' : 'not ready',
  })
  return ({ method = '', url = '' }, body) => {
    const path = url.replace(/\?.*/s, '')
    if (method === 'POST' && path === LOGIN_PATH) return login(logins, body, clock)
    if (method !== 'GET' && method !== 'HEAD') return null
    // Health checks are public because load balancers have no token. They reveal nothing but the status.
    if (path === '/livez' || path === '/healthz') return health(true)
    if (path === '/readyz') return health(isReady())
    return path === '/' || path.startsWith('/ui/') ? dashboardFile(path) : null
  }
}

const login = async (logins: PublicDeps['logins'], body: RequestBody, clock: Clock): Promise<Reply> => {
  const given = (await readJson(body, clock)) as { readonly code?: unknown } | null | undefined
  if (typeof given?.code !== 'string') throw invalid('code must be a string')
  return json({ session: logins.redeem(given.code) })
}
