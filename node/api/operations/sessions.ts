/**
 * Opens container sessions (exec, attach, port-forward, copy and so on) for a caller: checks the required access, and
 * records them in the audit trail.
 */
import { type State, slotKey } from '../../../scheduler/index.ts'
import { failureOf, notFound } from '../../diagnostics/errors.ts'
import type { OpenSession } from '../../peers/session-open.ts'
import type { Session, SessionRequest } from '../../runtime/session.ts'
import type { AuditEvent } from '../audit-writer.ts'
import { type Access, checkCaller, isOwn } from '../requests/access.ts'
import { type ApiRequest, authorOf } from '../requests/request.ts'
import { checkSession } from './tenancy/privileges.ts'

const withGrant = (grant: 'exec' | 'copy'): Access => ({ role: 'operator', grant, scope: 'namespace' })

const OPERATOR: Access = { role: 'operator', scope: 'namespace' }

/**
 * The access that each session type requires. Attach needs `exec`, because it sends input to the container's process.
 */
export const SESSION_ACCESS: Readonly<Record<SessionRequest['type'], Access>> = {
  exec: withGrant('exec'),
  debug: withGrant('exec'),
  attach: withGrant('exec'),
  'port-forward': withGrant('exec'),
  // `ps` can also show environment variables.
  processes: withGrant('exec'),
  signal: OPERATOR,
  pause: OPERATOR,
  unpause: OPERATOR,
  archive: withGrant('copy'),
  extract: withGrant('copy'),
}

export type SessionsDeps = {
  readonly openSession: OpenSession
  readonly gateway: { state(): State }
  note(event: AuditEvent): void
}

/**
 * Opens a session for the caller, which closes when the caller disconnects. Throws the errors of `OpenSession`,
 * E_FORBIDDEN without SESSION_ACCESS, and E_NOT_FOUND for a pod in a namespace that the caller may not see.
 */
export const openSessionFor = async (
  { openSession, gateway, note }: SessionsDeps,
  { caller, signal }: Pick<ApiRequest, 'caller' | 'signal'>,
  request: SessionRequest,
): Promise<Session> => {
  checkCaller(caller, `open a session of the type ${request.type}`, SESSION_ACCESS[request.type])
  if (request.type === 'exec' && request.privileged === true)
    checkCaller(caller, 'run privileged commands', { ...SESSION_ACCESS.exec, grant: 'host-mounts' })
  const pod = gateway.state().pods.get(request.pod)
  if (pod === undefined || !isOwn(pod.workload, caller))
    throw notFound({ message: `there is no pod ${request.pod}`, try: 'tutti ps' })
  if (SESSION_ACCESS[request.type].grant !== undefined) checkSession(caller, gateway.state(), pod)
  const { who, from } = authorOf(caller)
  const target = `pod/${slotKey(pod.workload, pod.slot)}`
  const record = (outcome: string): void =>
    note({ trail: 'done', who, from, action: request.type, target, detail: detailOf(request), outcome })
  try {
    const session = await openSession(request, { signal })
    record('ok')
    return session
  } catch (thrown) {
    record(failureOf(thrown).code)
    throw thrown
  }
}

const detailOf = (request: SessionRequest): string => {
  const where = request.container === null ? '' : `in ${request.container}: `
  switch (request.type) {
    case 'exec':
      return `${where}${request.command.map(quoted).join(' ')}`
    case 'debug':
      return `${where}${[request.image, ...request.command].map(quoted).join(' ')}`
    case 'attach':
    case 'pause':
    case 'unpause':
      return where
    case 'signal':
      return `${where}${quoted(request.signal)}`
    case 'port-forward':
      return `${where}port ${request.port}`
    case 'processes':
      return `${where}ps ${request.psArgs}`
    case 'archive':
    case 'extract':
      return `${where}${quoted(request.path)}`
  }
}

/** Quotes an argument if needed, so that the arguments of a command stay distinguishable. */
const quoted = (argument: string): string =>
  /^[\w@%+=:,./-]+$/.test(argument) ? argument : JSON.stringify(argument)
