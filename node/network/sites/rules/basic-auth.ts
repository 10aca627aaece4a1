/** HTTP basic authentication (RFC 7617). Users come from the rule itself and from the secret that it names. */
import { type BasicAuth, inNamespace } from '../../../../scheduler/index.ts'
import { removeHeader, setHeader, valuesIn } from '../headers.ts'
import { type Reply, textReply } from '../responses.ts'
import type { SiteSecret, SiteSecrets } from '../secrets.ts'
import { parseUser } from './htpasswd.ts'
import type { Passwords } from './passwords.ts'
import { clientKeyOf } from './ranges.ts'
import { isFraming, type Step, toHeaderText } from './visit.ts'

/** Password hashes by user name. */
type Users = ReadonlyMap<string, string>

type Parts = { readonly passwords: Passwords; readonly secrets: SiteSecrets }

const BASIC = /^basic +([A-Za-z0-9+/]+={0,2})$/i

/** Skips lines without a supported hash. */
const parseUsers = (lines: readonly string[]): Users =>
  new Map(lines.map(parseUser).filter(user => user !== null))

/**
 * Returns null if there are no credentials, or if there are several `Authorization` headers, because the pod might read
 * a different one.
 */
const readCredentials = (headers: readonly string[]): { name: string; password: Buffer } | null => {
  const [value = '', ...more] = valuesIn(headers, 'authorization')
  const bytes = Buffer.from(BASIC.exec(value)?.[1] ?? '', 'base64')
  const colon = bytes.indexOf(':')
  if (colon < 0 || more.length > 0) return null
  return { name: bytes.toString('utf8', 0, colon), password: bytes.subarray(colon + 1) }
}

/** Caches parsed users by secret version and then by key, because many sites may use the same secret. */
const parsed = new WeakMap<object, Map<string | undefined, Promise<Users | null>>>()

/** Resolves with null if the secret lacks the key, or if this node cannot decrypt the secret yet. */
const readUsers = (secret: SiteSecret, key: string | undefined): Promise<Users | null> => {
  const byKey = parsed.get(secret.version) ?? new Map<string | undefined, Promise<Users | null>>()
  parsed.set(secret.version, byKey)
  const users =
    byKey.get(key) ??
    secret.open().then(
      values => {
        if (key === undefined)
          return parseUsers([...values].map(([name, hash]) => `${name}:${Buffer.from(hash)}`))
        const file = values.get(key)
        return file === undefined ? null : parseUsers(Buffer.from(file).toString().split('\n'))
      },
      () => {
        byKey.delete(key)
        return null
      },
    )
  byKey.set(key, users)
  return users
}

export const compileBasicAuth = (rule: BasicAuth, namespace: string, { passwords, secrets }: Parts): Step => {
  const listed = parseUsers(rule.users ?? [])
  const realm = toHeaderText(rule.realm ?? 'Restricted').replace(/["\\]/g, '\\$&')
  const challenge = (): Reply =>
    textReply(
      401,
      'This site requires a user name and a password.',
      'www-authenticate',
      `Basic realm="${realm}"`,
    )

  const findStored = async (): Promise<Users | null> => {
    if (rule.secret === undefined) return listed
    // A name with a slash could refer to another namespace's secret.
    const secret = rule.secret.name.includes('/') ? null : secrets(inNamespace(namespace, rule.secret.name))
    return secret && readUsers(secret, rule.secret.key)
  }

  return async ({ headers, origin }) => {
    const stored = await findStored()
    if (stored === null) return textReply(503, 'This site is unavailable: its user list is missing.')
    const credentials = readCredentials(headers)
    if (credentials === null) return challenge()
    const hash = listed.get(credentials.name) ?? stored.get(credentials.name)
    // An unknown user is checked against another user's hash, so that timing does not reveal which names exist.
    const compared = hash ?? listed.values().next().value ?? stored.values().next().value ?? ''
    const client = clientKeyOf(origin.address)
    const verdict = await passwords.verify(compared, credentials.password, { namespace, client })
    if (verdict === 'busy') return textReply(429, 'Too many logins. Try again later.', 'retry-after', '1')
    if (verdict === 'wrong' || hash === undefined) return challenge()
    if (rule.removesHeader) removeHeader(headers, 'authorization')
    if (rule.userHeader !== undefined && !isFraming(rule.userHeader))
      setHeader(headers, rule.userHeader, toHeaderText(credentials.name))
    return null
  }
}
