/** Sessions with containers in the name of a caller: what they take, and their record in the audit trail. */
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

/** What a route takes that opens such a session. Attaching brings input to the container's own command. */
export const SESSION_ACCESS: Readonly<Record<SessionRequest['type'], Access>> = {
  exec: withGrant('exec'),
  debug: withGrant('exec'),
  attach: withGrant('exec'),
  'port-forward': withGrant('exec'),
  // `ps` can show variables, too.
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
 * The caller of the request opens a session, which ends when the caller goes away. Throws as `OpenSession` does, E_FORBIDDEN
 * without SESSION_ACCESS, and E_NOT_FOUND for a pod of a namespace that the caller may not see.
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

/** So that the words of a command can be told apart. */
const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : JSON.stringify(word))
