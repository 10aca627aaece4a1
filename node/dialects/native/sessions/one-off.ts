/**
 * Routes for one-off commands, which live exactly as long as their session, and for sending a signal such as Ctrl-C.
 */
import type { Duplex } from 'node:stream'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { admitOneOff, type OneOffInput } from '../../../api/operations/one-off/admit.ts'
import { openOneOff } from '../../../api/operations/one-off/session.ts'
import { OPERATOR } from '../../../api/operations/operation.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { Clock } from '../../../async/clock.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { route } from '../routes/endpoint.ts'
import { callOf, written } from '../routes/envelope.ts'
import { parseSpec } from '../routes/workloads.ts'
import { encodeFrame } from '../schema/frames.ts'
import { checkUpgrade, pickPod, relay } from './exec.ts'

const LIKE_FIELDS = ['like', 'name', 'container', 'command', 'entrypoint', 'env', 'user', 'workingDir']

/**
 * Only a write detects that the client of an idle command has disconnected. The heartbeat also keeps proxies from
 * closing the connection.
 */
const HEARTBEAT_MS = 3_000
const HEARTBEAT = encodeFrame({ type: 'data', stream: 'stdout', bytes: new Uint8Array() })

export const oneOffRoutes = (deps: DialectDeps): readonly Route[] => [
  route('POST', '/one-off', OPERATOR, async request => {
    checkUpgrade(request, 'tutti run --like')
    const fields = await readFields(request, [...LIKE_FIELDS, 'spec', 'stdin', 'tty'])
    const input = {
      source: await readSource(fields),
      hasInput: fields.flag('stdin'),
      tty: fields.flag('tty'),
    }
    const admitted = await admitOneOff(deps, callOf(request), input)
    return {
      status: 101,
      headers: {},
      // The command starts only after the response, so a client that got no response can safely retry on another node.
      async connect(connection) {
        const stopHeartbeat = startHeartbeat(connection, deps.clock)
        await relay(openOneOff(deps, admitted), connection).finally(stopHeartbeat)
      },
    }
  }),
  route('POST', '/signal/:target', SESSION_ACCESS.signal, async (request, { target = '' }) => {
    const fields = await readFields(request, ['signal', 'container'])
    const signal = fields.text('signal')
    const pod = pickPod(deps, request, target)
    const { containers = [] } = deps.gateway.state().workloads.get(pod.workload)?.spec.pod ?? {}
    const container = fields.textOrNull('container') ?? containers.find(({ role }) => !role)?.name ?? null
    const session = await openSessionFor(deps, request, { type: 'signal', pod: pod.id, container, signal })
    for await (const _ of session.frames);
    return written({
      index: deps.gateway.state().index,
      changed: false,
      message: `${signal} sent to ${target}`,
    })
  }),
]

const readSource = async (fields: DocumentReader): Promise<OneOffInput['source']> => {
  if (fields.has('spec')) {
    const stray = LIKE_FIELDS.find(name => fields.has(name))
    if (stray !== undefined) throw invalid(`${stray} cannot be combined with spec`)
    return { spec: await parseSpec(fields.value('spec')) }
  }
  return {
    like: fields.text('like'),
    name: fields.text('name'),
    container: fields.textOrNull('container'),
    command: fields.texts('command'),
    env: fields.textMap('env'),
    ...omitUndefined({
      entrypoint: fields.has('entrypoint') ? fields.texts('entrypoint') : undefined,
      user: fields.textOrNull('user') ?? undefined,
      workingDir: fields.textOrNull('workingDir') ?? undefined,
    }),
  }
}

/** Returns a function that stops the heartbeat. */
const startHeartbeat = (connection: Duplex, clock: Clock): (() => void) => {
  const beat = (): void => {
    if (connection.writable && connection.writableLength === 0) connection.write(HEARTBEAT)
    cancel = clock.after(HEARTBEAT_MS, beat)
  }
  let cancel = clock.after(HEARTBEAT_MS, beat)
  return () => cancel()
}
