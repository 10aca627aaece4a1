/**
 * Requests to every route that name the objects of another namespace, in every spelling that the route's API may
 * resolve.
 */
import { type Agent, request as httpRequest } from 'node:http'
import { SESSION_PROTOCOL, TERMINAL_PROTOCOL } from '../../../../node/dialects/native/schema/sessions.ts'
import { inNamespace } from '../../../../scheduler/index.ts'
import type { Endpoint } from '../client.ts'
import type { TrackedRoute } from '../disconnects/routes.ts'
import type { Victim } from './victim.ts'

export type Attempt = {
  readonly method: string
  readonly path: string
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}

/** The first pattern that matches a route's path gives the victim's object for that route. */
const OBJECTS: readonly (readonly [RegExp, string])[] = [
  [/\/(configs|configmaps)\b/, 'config'],
  [/\/secrets\b/, 'secret'],
  [/\/(volumes|persistentvolumeclaims)\b/, 'volume'],
  [/\/networks\b/, 'network'],
  [/^\/tutti.*\/runs?$/, 'run'],
  [/^\/tutti|^\/files|\/containers.*\/logs/, 'web'],
  [/\/containers\b/, 'box'],
  [/^\/v2\/pods/, 'group'],
  [/^\/v2\//, 'app'],
  [/scheduler\//, 'chronos'],
  [/^\/fleet/, 'unit.service'],
  [/^\/api.*\/(services|endpoints|endpointslices)\b/, 'service'],
  [/\/services\b/, 'swarm'],
  [/\/(deployments|replicasets|horizontalpodautoscalers)\b/, 'deploy'],
  [/\/cronjobs\b/, 'cron'],
  [/\/jobs\b/, 'job'],
  [/\/pods\b/, 'pod'],
]

const objectNameOf = (path: string): string =>
  `crimson-${OBJECTS.find(([pattern]) => pattern.test(path))?.[1] ?? 'object'}`

/** For each path pattern, the ids under which matching routes find the victim's objects. */
export type KnownIds = readonly (readonly [RegExp, readonly string[]])[]

export const fetchIds = async ({ admin, cluster }: Victim): Promise<KnownIds> => {
  const idsAt = async (path: string, method = 'GET', body?: object): Promise<readonly string[]> => {
    const { text } = await admin.must(method, path, body)
    const found = [...text.matchAll(/"(?:Id|ID|id)":"([^"/]+)"/g)].map(([, id]) => id!)
    return [...new Set([found[0]!, found.at(-1)!])]
  }
  const containers = await idsAt('/containers/json')
  const [pod] = cluster.world.log.state.pods.keys()
  return [
    [/^\/tutti/, [pod!]],
    [/\/exec\/:id/, await idsAt(`/containers/${containers[0]}/exec`, 'POST', { Cmd: ['env'] })],
    [/\/containers\b|\/commit/, containers],
    [/^\/v2\/(tasks|apps)/, await idsAt('/v2/tasks')],
    ...(await Promise.all(
      ['networks', 'services', 'tasks', 'configs', 'secrets'].map(
        async plural => [new RegExp(`^/${plural}`), await idsAt(`/${plural}`)] as const,
      ),
    )),
  ]
}

const UPGRADES: readonly (readonly [RegExp, Readonly<Record<string, string>>])[] = [
  [/^\/tutti\/v1\/(exec|debug|attach|forward)\//, { upgrade: SESSION_PROTOCOL }],
  [
    /\/terminal\/|\/pods\/:name\/(exec|attach|portforward)/,
    {
      upgrade: 'websocket',
      'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
      'sec-websocket-version': '13',
      'sec-websocket-protocol': `v4.channel.k8s.io, ${TERMINAL_PROTOCOL}`,
    },
  ],
]

/** Builds a valid body, so that the route gets as far as looking up the object. */
const bodyFor = ({ dialect, method, path }: TrackedRoute, name: string): unknown => {
  const bodies: readonly (readonly [RegExp, unknown])[] = [
    [/^\/tutti.*\/scale$/, { count: 3 }],
    [/^\/tutti.*\/rollout$/, { action: 'pause' }],
    [/^\/tutti\/v1\/exec/, { command: ['env'] }],
    [/^\/tutti\/v1\/forward/, { port: 80 }],
    [/^\/tutti\/v1\/workloads$/, { spec: { name, pod: { containers: [{ image: 'blue' }] } } }],
    [/^\/tutti\/v1\/(configs|secrets)$/, { name, data: { value: 'Ymx1ZQ==' } }],
    [/^\/tutti\/v1\/services$/, { name, alias: 'blue.test' }],
    [/^\/tutti\/v1\/volumes$/, { name }],
    [/^\/tutti/, {}],
    [/^\/api.*\/scale$/, { metadata: { name }, spec: { replicas: 3 } }],
    [/^\/api/, { metadata: { name, labels: { by: 'blue' } } }],
    [/^\/v2\/tasks/, { ids: [name] }],
    [/^\/v2\/apps$/, method === 'POST' ? { id: `/${name}`, cmd: 'blue' } : [{ id: `/${name}`, cmd: 'blue' }]],
    [/^\/v2\/groups/, { apps: [{ id: `/${name}`, cmd: 'blue' }] }],
    [/^\/v2\//, { instances: 3 }],
    [/scheduler\//, { name, command: 'blue', schedule: 'R/2030-01-01T00:00:00Z/P1D' }],
    [/^\/fleet/, { desiredState: 'inactive' }],
  ]
  const ofDocker = {
    Name: name,
    Container: name,
    Image: 'blue',
    Cmd: ['env'],
    Labels: { by: 'blue' },
    Memory: 2 ** 30,
  }
  return bodies.find(([pattern]) => pattern.test(path))?.[1] ?? (dialect === 'docker' ? ofDocker : {})
}

const VERSIONED = /^\/v:apiVersion[^/]*/
const QUERY = 'stdout=1&command=env&port=80&ports=80&path=/&force=true&all=1&version=1&stream=0'

type Target = { readonly victim: string; readonly attacker: string; readonly ids: KnownIds }

export const attemptsFor = (route: TrackedRoute, { victim, attacker, ids }: Target): readonly Attempt[] => {
  const { method, dialect, access } = route
  const pattern = route.path.replace(VERSIONED, '')
  const thing = objectNameOf(pattern)
  const qualified = `${victim}/${thing}`
  const isWrite = method !== 'GET' && method !== 'HEAD'
  const isKubernetes = dialect === 'kubernetes'
  const spellings = (): readonly (readonly [namespace: string, name: string])[] => {
    // The server rejects cluster-scoped routes before it resolves a name. A versioned route shares the handler of the
    // unversioned one.
    if (
      access.scope === 'cluster' ||
      pattern !== route.path ||
      !(isWrite || /[:*]|logs|stats|names/.test(pattern))
    )
      return [[victim, inNamespace(victim, thing)]]
    if (pattern.includes(':namespace'))
      return [
        [victim, thing],
        ...(pattern.includes('/:name', pattern.indexOf(':namespace')) || isWrite
          ? [[attacker, qualified] as const]
          : []),
      ]
    const own = ids.find(([known]) => known.test(pattern))?.[1] ?? []
    const slots = /:target|containers|tasks/.test(pattern) ? [`${qualified}.1`] : []
    // A wildcard matches a path, which the route may normalise.
    const traversals = pattern.includes('*') ? [`${attacker}/../${qualified}`] : []
    return [thing, qualified, `default/${qualified}`, ...slots, ...traversals, ...own].map(name => [
      victim,
      name,
    ])
  }
  const upgrade = UPGRADES.find(([known]) => known.test(pattern))?.[1]
  const type = isKubernetes && method === 'PATCH' ? 'merge-patch+json' : 'json'
  return spellings().map(([namespace, name]) => {
    const encoded = encodeURIComponent(name)
    const path = route.path
      .replace(VERSIONED, '/v1.41')
      .replace(/:namespace\b/, namespace)
      .replace(/:\w+(\([^)]*\))?/g, encoded)
      .replace('*', name)
    const named = ['target', 'container', 'name', 'id'].map(key => `&${key}=${encoded}`).join('')
    const isNamedInQuery = /logs$|stats$|names$|commit|rename/.test(pattern) && !isKubernetes
    return {
      method,
      path: `${path}?${QUERY}${isNamedInQuery ? named : ''}`,
      headers: {
        'content-type': `application/${type}`,
        ...(upgrade && { connection: 'Upgrade', ...upgrade }),
      },
      ...(isWrite && method !== 'DELETE' ? { body: bodyFor(route, name) } : {}),
    }
  })
}

/** The client closes a stream after this time, and uses what it has received so far. */
const STREAM_MS_MAX = 300
/** The timeout for the response headers, which a busy machine may delay. */
const HEAD_MS_MAX = 10_000

/** Returns the status, and the headers and body as text. The status is 0 if there was no response. */
export const sendAttempt = (
  endpoint: Endpoint,
  agent: Agent,
  { method, path, body, headers }: Attempt,
): Promise<{ readonly status: number; readonly text: string }> =>
  new Promise(resolve => {
    const result = { status: 0, text: '' }
    const sent = httpRequest({ ...endpoint, method, path, headers, agent })
    let timer = setTimeout(() => sent.destroy(), HEAD_MS_MAX)
    sent.on('error', () => undefined)
    sent.on('upgrade', (_, socket) => {
      result.status = 101
      socket.destroy()
    })
    sent.on('response', response => {
      clearTimeout(timer)
      timer = setTimeout(() => sent.destroy(), STREAM_MS_MAX)
      result.status = response.statusCode ?? 0
      result.text = `${JSON.stringify(response.headers)}\n`
      response.on('error', () => undefined)
      response.on('data', chunk => {
        result.text += chunk
      })
    })
    sent.on('close', () => {
      clearTimeout(timer)
      resolve(result)
    })
    sent.end(body === undefined ? undefined : JSON.stringify(body))
  })
