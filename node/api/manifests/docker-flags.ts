/** Short forms that people know from `docker run` and compose files: mounts, devices, limits. Pure; each refusal completes a sentence. */
import { isMap } from './json.ts'
import { type Parsed, refuse } from './quantities.ts'

/** The one key that configs and secrets of Docker and compose files have. */
export const CONTENT_KEY = 'content'

/** A mount in the form of a workload file. */
export type MountFields = {
  readonly path: string
  readonly volume?: string
  readonly emptyDir?: string
  readonly hostPath?: string
  readonly create?: 'directory'
  readonly readOnly?: true
  readonly propagation?: 'host-to-container' | 'bidirectional'
}

/** `A=1`, split at the first separator. Without a separator there is no value. */
export const splitPair = (
  text: string,
  separator: string | RegExp,
): readonly [name: string, value?: string] => {
  const at = typeof separator === 'string' ? text.indexOf(separator) : text.search(separator)
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)]
}

/** Docker's names; those that begin with r also take the mounts below the path. */
const PROPAGATION: Readonly<Record<string, MountFields['propagation']>> = {
  private: undefined,
  rprivate: undefined,
  slave: 'host-to-container',
  rslave: 'host-to-container',
  shared: 'bidirectional',
  rshared: 'bidirectional',
}

/** Docker's name for it, with the mounts below the path. */
export const PROPAGATION_NAMES = { 'host-to-container': 'rslave', bidirectional: 'rshared' } as const

/** `Z` and `z` label files for SELinux, and the others are hints for a Mac. */
const WITHOUT_EFFECT = new Set(['rw', 'z', 'Z', 'cached', 'delegated', 'consistent', 'nocopy'])

export const parsePropagation = (word: string): Parsed<Pick<MountFields, 'propagation'>> => {
  if (!Object.hasOwn(PROPAGATION, word))
    return refuse(
      `must be ${Object.keys(PROPAGATION)
        .join(', ')
        .replace(/, (\w+)$/, ' or $1')}`,
      word,
    )
  const propagation = PROPAGATION[word]
  return { ok: true, value: propagation === undefined ? {} : { propagation } }
}

/** A directory that its pod alone has is named by its path. */
export const emptyDirName = (path: string): string =>
  path
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 63) || 'root'

/** `data:/var/lib/data`, `/etc/hosts:/etc/hosts:ro`, `/cache`. A missing path of the host is made, as Docker does. */
export const parseMount = (value: unknown): Parsed<MountFields> => {
  const parts = typeof value === 'string' ? value.split(':') : []
  const [source = '', path = source, options = '', more] = parts
  if (!path.startsWith('/') || source === '' || more !== undefined)
    return refuse('must be a mount such as "data:/var/lib/data" or "/srv/www:/www:ro"', value)
  if (parts.length === 1) return { ok: true, value: { path, emptyDir: emptyDirName(path) } }
  if (/^[.~]/.test(source)) return refuse('must have the whole path of the host, which begins with /', value)
  let fields: MountFields = source.startsWith('/')
    ? { path, hostPath: source, create: 'directory' }
    : { path, volume: source }
  for (const option of options.split(',')) {
    if (option === 'ro' || option === 'readonly') fields = { ...fields, readOnly: true }
    else if (option !== '' && !WITHOUT_EFFECT.has(option)) {
      const propagation = parsePropagation(option)
      if (!propagation.ok) return refuse('has an option that is none of ro, rw, rslave and rshared', option)
      fields = { ...fields, ...propagation.value }
    }
  }
  return { ok: true, value: fields }
}

export type DeviceFields = { readonly hostPath: string; readonly path: string; readonly permissions: string }

/** `/dev/fuse`, `/dev/sda:/dev/xvda`, `/dev/snd:/dev/snd:r`. */
export const parseDevice = (value: unknown): Parsed<DeviceFields> => {
  const match = /^(\/[^:]+)(?::(\/[^:]+))?(?::([rwm]{1,3}))?$/.exec(typeof value === 'string' ? value : '')
  if (match === null) return refuse('must be a device such as /dev/fuse or "/dev/sda:/dev/xvda:r"', value)
  const [, hostPath = '', path = hostPath, permissions = 'rwm'] = match
  return { ok: true, value: { hostPath, path, permissions } }
}

const LIMIT_MAX = Number.MAX_SAFE_INTEGER

/** `1024`, `"1024:2048"`, `[1024, 2048]`, `{ soft: 1024, hard: 2048 }`; -1 and `unlimited` are no limit. */
export const parseUlimit = (value: unknown): Parsed<readonly [soft: number, hard: number]> => {
  const { soft = undefined, hard = soft } = isMap(value)
    ? (value as { readonly soft?: unknown; readonly hard?: unknown })
    : {}
  const parts = Array.isArray(value) ? value : soft === undefined ? String(value).split(':') : [soft, hard]
  const [first, second = first, more] = parts.map(limitOf)
  const isRight =
    typeof first === 'number' &&
    typeof second === 'number' &&
    more === undefined &&
    (second === -1 || (first !== -1 && first <= second))
  return isRight
    ? { ok: true, value: [first, second] }
    : refuse('must be a limit such as 1024, or a soft and a hard one such as "1024:2048"', value)
}

const limitOf = (value: unknown): number | null => {
  if (value === 'unlimited' || value === -1 || value === '-1') return -1
  const number = typeof value === 'string' && /^\d{1,16}$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isInteger(number) && number >= 0 && number <= LIMIT_MAX
    ? number
    : null
}

/** `A=1`. A name without a value removes the variable of the image, which has no effect here. */
export const parseEnv = (texts: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(texts.map(text => splitPair(text, '=')).filter(([, value]) => value !== undefined))
