/**
 * Translates a service's `x-tutti-sites` into the `sites` (reverse proxy routes) of a workload file. The workload
 * parser validates them.
 */
import { CONTENT_KEY } from '../../../node/api/manifests/docker-flags.ts'
import { isTree, type Tree, type TreeReader } from './values.ts'

const PORT_DEFAULT = 80

type SiteContext = {
  readonly container: Tree
  /** Maps each secret's key in the Compose file to its name in the cluster. */
  readonly secrets: ReadonlyMap<string, string>
  /** Whether the service uses host networking. */
  readonly isOnHost: boolean
}

/**
 * Also returns `ports`, the container ports that the sites route to. A site without a port uses the port that the image
 * exposes.
 */
export const readSites = (
  service: TreeReader,
  { container, secrets, isOnHost }: SiteContext,
): { readonly sites: readonly unknown[]; readonly ports: readonly number[] } => {
  const { ports = [] } = container as { readonly ports?: readonly Tree[] }
  const port = ports.find(({ protocol }) => protocol !== 'udp')?.container ?? (isOnHost ? PORT_DEFAULT : null)
  const sites = [service.value('x-tutti-sites') ?? []].flat().map((site: unknown) => {
    if (isTree(site))
      return withSecret(port === null || 'redirect' in site ? site : { port, ...site }, secrets)
    const [, host, path] = /^([^/:]+)(\/.*)?$/s.exec(typeof site === 'string' ? site : '') ?? []
    return port === null || host === undefined
      ? site
      : { host, ...(path === undefined ? {} : { path }), port }
  })
  return {
    sites,
    ports: sites.flatMap(site => (isTree(site) && site.port !== undefined ? [Number(site.port)] : [])),
  }
}

/**
 * Resolves `basicAuth.secret` to its name in the cluster. A Compose secret stores its content under a single fixed key.
 */
const withSecret = (site: Tree, secrets: SiteContext['secrets']): Tree => {
  const { basicAuth } = site
  const secret = isTree(basicAuth) ? secrets.get(String(basicAuth.secret)) : undefined
  return secret === undefined
    ? site
    : { ...site, basicAuth: { key: CONTENT_KEY, ...(basicAuth as Tree), secret } }
}
