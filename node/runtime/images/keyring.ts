/**
 * Which of several credentials are for an image, and in which order they are tried: Kubernetes' rule for pull secrets
 * (kubernetes/kubernetes, pkg/credentialprovider/keyring.go). Pure.
 *
 * A key is a host with or without a path, as in `ghcr.io/team`. It fits all images below it. Each part of the host may have `*`, `?` and
 * `[a-z]`. Keys with a longer path come first.
 */
import { matchesGlob } from './glob.ts'
import { repositoryOf } from './name.ts'

type Place = { readonly host: readonly string[]; readonly port: string; readonly path: string }

/** The key for images of Docker Hub that no other key fits. */
const HUB_KEY = 'index.docker.io'
const HUB = 'docker.io'

/** Old files have whole addresses as keys, such as `https://index.docker.io/v1/`. */
const plainKey = (key: string): string =>
  key
    .replace(/^https?:\/\//, '')
    .replace(/^([^/]*)\/v[12](?=\/|$)/, '$1')
    .replace(/^([^/]*)\/$/, '$1')

/** Null: this is no address. */
const placeOf = (text: string): Place | null => {
  const [, inBrackets, name, port = '', path = ''] =
    /^(?:\[([^\]]*)\]|([^/:]*))(?::(\d*))?(\/.*)?$/.exec(text) ?? []
  const host = inBrackets ?? name
  return host === undefined || host === '' ? null : { host: host.split('.'), port, path }
}

/** A label of a host name has 63 characters. Keys come from users' secrets, and the cost of a pattern grows with its length. */
const PATTERN_LENGTH_MAX = 253

/** As Go's `filepath.Match` reads a part without a slash. */
const fits = (pattern: string, part: string): boolean => {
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

const isFor = (key: Place | null, image: Place | null): boolean =>
  key !== null &&
  image !== null &&
  key.port === image.port &&
  key.host.length === image.host.length &&
  image.path.startsWith(key.path) &&
  key.host.every((pattern, position) => fits(pattern, image.host[position]!))

/** The credentials for an image, best first. Of equal keys, the first one comes first. */
export const credentialsFor = <Value>(
  entries: readonly (readonly [key: string, value: Value])[],
  image: string,
): readonly Value[] => {
  const repository = repositoryOf(image)
  const place = placeOf(repository)
  const plain = entries.map(([key, value]) => ({ key: plainKey(key), value }))
  const found = plain
    .filter(({ key }) => isFor(placeOf(key), place))
    // Kubernetes sorts the texts backwards. So `ghcr.io/a/b` comes before `ghcr.io/a`, and names before patterns.
    .sort((a, b) => (a.key < b.key ? 1 : a.key > b.key ? -1 : 0))
  const isOfHub = repository.startsWith(`${HUB}/`)
  return (found.length > 0 || !isOfHub ? found : plain.filter(({ key }) => key === HUB_KEY)).map(
    ({ value }) => value,
  )
}
