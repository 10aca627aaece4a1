/**
 * Executor authentication tokens. A token is valid on any node, but only for the executor API and `/state`, and only
 * for its own executor.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { namespaceOf, type State } from '../../../../scheduler/index.ts'
import type { Authenticate } from '../../../api/logins/auth.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { hashSecret } from '../../../membership/token.ts'
import type { Caller } from '../../../peers/caller.ts'
import { executorNamed } from '../model/executors.ts'

export const EXECUTOR_PATH = '/api/v1/executor'
/** Some executors read the agent's state before they subscribe. */
export const AGENT_STATE_PATH = '/state'
const OWN_PATHS: readonly string[] = [EXECUTOR_PATH, AGENT_STATE_PATH]

const PREFIX = 'tuttiexecutor1'
const PATTERN = /^tuttiexecutor1\.([\w-]{1,512})\.([\w-]{43})$/
const SECRET_BYTES = 32
const CALLER = 'executor/'

export const createExecutorToken = (
  name: string,
): { readonly token: string; readonly secretHash: string } => {
  const secret = randomBytes(SECRET_BYTES).toString('base64url')
  return {
    token: [PREFIX, Buffer.from(name).toString('base64url'), secret].join('.'),
    secretHash: hashSecret(secret),
  }
}

/**
 * Implements the dialect's `authenticate`. Returns null if the token is not an executor token. Throws E_AUTH if it is
 * invalid.
 */
export const authenticateExecutor = (
  state: State,
  { token, path, address }: Parameters<Authenticate>[0],
): Caller | null => {
  const [, encoded, secret] = PATTERN.exec(token) ?? []
  if (encoded === undefined || secret === undefined) return null
  const name = Buffer.from(encoded, 'base64url').toString()
  const expected = Buffer.from(executorNamed(state, name)?.row.secretHash ?? '0'.repeat(64), 'hex')
  const isValid = timingSafeEqual(Buffer.from(hashSecret(secret), 'hex'), expected)
  if (!isValid || !state.workloads.has(name))
    throw new Failure('E_AUTH', 'this executor is not known: it has terminated, or was removed')
  if (!OWN_PATHS.includes(path))
    throw new Failure('E_AUTH', {
      message: 'the token of an executor is not valid here',
      why: `it is valid only for ${OWN_PATHS.join(' and ')}`,
    })
  return {
    role: 'operator',
    name: `${CALLER}${name}`,
    via: null,
    from: address,
    namespace: namespaceOf(name),
    grants: [],
  }
}

/** Returns the executor's workload name, or null if the caller is not an executor. */
export const executorOfCaller = ({ name }: Caller): string | null =>
  name.startsWith(CALLER) ? name.slice(CALLER.length) : null
