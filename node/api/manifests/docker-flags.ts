/**
 * Parses the short syntax of `docker run` and compose files for mounts, devices and ulimits. Pure. Each error message
 * is a predicate, such as "must be …", to which the caller prepends the field name.
 */
import { isMap } from './json.ts'
import { type Parsed, refuse } from './quantities.ts'

/** The single data key of a config or secret that comes from Docker or a compose file. */
export const CONTENT_KEY = 'content'

/** A mount, with the field names of a Tutti workload file. */
export type MountFields = {
  readonly path: string
  readonly volume?: string
  readonly emptyDir?: string
  readonly hostPath?: string
  readonly create?: 'directory'
  readonly readOnly?: true
  readonly propagation?: 'host-to-container' | 'bidirectional'
}

/** Splits a pair such as `A=1` at the first separator. Without a separator, the value is absent. */
export const splitPair = (
  text: string,
  separator: string | RegExp,
): readonly [name: string, value?: string] => {
  const at = typeof separator === 'string' ? text.indexOf(separator) : text.search(separator)
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)]
}

/** Docker's mount propagation modes. Those that begin with r are recursive. */
const PROPAGATION: Readonly<Record<string, MountFields['propagation']>> = {
  private: undefined,
  rprivate: undefined,
  slave: 'host-to-container',
  rslave: 'host-to-container',
  shared: 'bidirectional',
  rshared: 'bidirectional',
}

/** Maps each propagation mode to Docker's name for its recursive variant. */
export const PROPAGATION_NAMES = { 'host-to-container': 'rslave', bidirectional: 'rshared' } as const

/**
 * Mount options that are ignored: `Z` and `z` relabel files for SELinux, and the others are defaults or hints for
 * Docker on macOS.
 */
const IGNORED_OPTIONS = new Set(['rw', 'z', 'Z', 'cached', 'delegated', 'consistent', 'nocopy'])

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

/** Derives the name of a pod's emptyDir volume from its mount path. */
export const emptyDirName = (path: string): string =>
  path
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 63) || 'root'

/**
 * Parses `data:/var/lib/data`, `/etc/hosts:/etc/hosts:ro` or `/cache`. A missing host path is created, as in Docker.
 */
export const parseMount = (value: unknown): Parsed<MountFields> => {
  const parts = typeof value === 'string' ? value.split(':') : []
  const [source = '', path = source, options = '', more] = parts
  if (!path.startsWith('/') || source === '' || more !== undefined)
    return refuse('must be a mount such as "data:/var/lib/data" or "/srv/www:/www:ro"', value)
  if (parts.length === 1) return { ok: true, value: { path, emptyDir: emptyDirName(path) } }
  if (/^[.~]/.test(source)) return refuse('must have an absolute host path, which begins with /', value)
  let fields: MountFields = source.startsWith('/')
    ? { path, hostPath: source, create: 'directory' }
    : { path, volume: source }
  for (const option of options.split(',')) {
    if (option === 'ro' || option === 'readonly') fields = { ...fields, readOnly: true }
    else if (option !== '' && !IGNORED_OPTIONS.has(option)) {
      const propagation = parsePropagation(option)
      if (!propagation.ok) return refuse('has an option other than ro, rw, rslave and rshared', option)
      fields = { ...fields, ...propagation.value }
    }
  }
  return { ok: true, value: fields }
}

export type DeviceFields = { readonly hostPath: string; readonly path: string; readonly permissions: string }

/** Parses `/dev/fuse`, `/dev/sda:/dev/xvda` or `/dev/snd:/dev/snd:r`. */
export const parseDevice = (value: unknown): Parsed<DeviceFields> => {
  const match = /^(\/[^:]+)(?::(\/[^:]+))?(?::([rwm]{1,3}))?$/.exec(typeof value === 'string' ? value : '')
  if (match === null) return refuse('must be a device such as /dev/fuse or "/dev/sda:/dev/xvda:r"', value)
  const [, hostPath = '', path = hostPath, permissions = 'rwm'] = match
  return { ok: true, value: { hostPath, path, permissions } }
}

const LIMIT_MAX = Number.MAX_SAFE_INTEGER

/**
 * Parses `1024`, `"1024:2048"`, `[1024, 2048]` or `{ soft: 1024, hard: 2048 }`. Both -1 and `unlimited` mean no limit.
 */
export const parseUlimit = (value: unknown): Parsed<readonly [soft: number, hard: number]> => {
  const { soft = undefined, hard = soft } = isMap(value)
    ? (value as { readonly soft?: unknown; readonly hard?: unknown })
    : {}
  const parts = Array.isArray(value) ? value : soft === undefined ? String(value).split(':') : [soft, hard]
  const [first, second = first, more] = parts.map(parseLimit)
  const isValid =
    typeof first === 'number' &&
    typeof second === 'number' &&
    more === undefined &&
    (second === -1 || (first !== -1 && first <= second))
  return isValid
    ? { ok: true, value: [first, second] }
    : refuse('must be a limit such as 1024, or a soft and a hard one such as "1024:2048"', value)
}

const parseLimit = (value: unknown): number | null => {
  if (value === 'unlimited' || value === -1 || value === '-1') return -1
  const number = typeof value === 'string' && /^\d{1,16}$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isInteger(number) && number >= 0 && number <= LIMIT_MAX
    ? number
    : null
}

/** Parses `A=1` entries. In Docker, a name without a value unsets the image's variable; here it is ignored. */
export const parseEnv = (entries: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(entries.map(text => splitPair(text, '=')).filter(([, value]) => value !== undefined))
