/**
 * Selects and orders the credentials that apply to an image, by Kubernetes' rule for pull secrets
 * (kubernetes/kubernetes, pkg/credentialprovider/keyring.go). Pure.
 *
 * A key is a host with an optional path, such as `ghcr.io/team`, and matches all images below it. Each label of the
 * host may contain `*`, `?` and `[a-z]`. Keys with a longer path come first.
 */
import { matchesGlob } from './glob.ts'
import { repositoryOf } from './name.ts'

type Location = { readonly host: readonly string[]; readonly port: string; readonly path: string }

/** The fallback key for Docker Hub images that match no other key. */
const HUB_KEY = 'index.docker.io'
const HUB = 'docker.io'

/** Normalizes a key. Old files use full URLs, such as `https://index.docker.io/v1/`. */
const plainKey = (key: string): string =>
  key
    .replace(/^https?:\/\//, '')
    .replace(/^([^/]*)\/v[12](?=\/|$)/, '$1')
    .replace(/^([^/]*)\/$/, '$1')

/** Returns null if the string is not a valid address. */
const parseLocation = (text: string): Location | null => {
  const [, inBrackets, name, port = '', path = ''] =
    /^(?:\[([^\]]*)\]|([^/:]*))(?::(\d*))?(\/.*)?$/.exec(text) ?? []
  const host = inBrackets ?? name
  return host === undefined || host === '' ? null : { host: host.split('.'), port, path }
}

/**
 * A DNS label has at most 63 characters. Patterns are capped because they come from users' secrets, and matching costs
 * grow with their length.
 */
const PATTERN_LENGTH_MAX = 253

/** Matches one host label, as Go's `filepath.Match` does. */
const matchesLabel = (pattern: string, part: string): boolean => {
  if (pattern.length > PATTERN_LENGTH_MAX) return false
  const tokens = pattern.match(/\[\^?[^\]]+\]|[\s\S]/g) ?? []
  return matchesGlob(tokens, part, (token, character) => {
    if (token.length === 1) return token === '?' || token === character
    try {
      return new RegExp(token.replaceAll('\\', '\\\\')).test(character)
    } catch {
      return false
    }
  })
}

const isFor = (key: Location | null, image: Location | null): boolean =>
  key !== null &&
  image !== null &&
  key.port === image.port &&
  key.host.length === image.host.length &&
  image.path.startsWith(key.path) &&
  key.host.every((pattern, position) => matchesLabel(pattern, image.host[position]!))

/** The credentials for an image, most specific first. Equal keys keep their order. */
export const credentialsFor = <Value>(
  entries: readonly (readonly [key: string, value: Value])[],
  image: string,
): readonly Value[] => {
  const repository = repositoryOf(image)
  const location = parseLocation(repository)
  const plain = entries.map(([key, value]) => ({ key: plainKey(key), value }))
  const found = plain
    .filter(({ key }) => isFor(parseLocation(key), location))
    // Kubernetes sorts the keys in reverse. So `ghcr.io/a/b` comes before `ghcr.io/a`, and literal names before
    // patterns.
    .sort((a, b) => (a.key < b.key ? 1 : a.key > b.key ? -1 : 0))
  const isHub = repository.startsWith(`${HUB}/`)
  return (found.length > 0 || !isHub ? found : plain.filter(({ key }) => key === HUB_KEY)).map(
    ({ value }) => value,
  )
}
