/** `x-tutti-sites` of a service: the `sites` of a workload file, which checks them. */
import { CONTENT_KEY } from '../../../node/api/manifests/docker-flags.ts'
import { isTree, type Tree, type TreeReader } from './values.ts'

const PORT_DEFAULT = 80

type Surroundings = {
  readonly container: Tree
  /** The names in the cluster, by the names in the file. */
  readonly secrets: ReadonlyMap<string, string>
  /** The service uses the network of its node. */
  readonly isOnHost: boolean
}

/** `ports`: those of the container that the sites name. Without one, a site takes the image's port. */
export const readSites = (
  service: TreeReader,
  { container, secrets, isOnHost }: Surroundings,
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

/** A secret of the file has its content in one key. */
const withSecret = (site: Tree, secrets: Surroundings['secrets']): Tree => {
  const { basicAuth } = site
  const secret = isTree(basicAuth) ? secrets.get(String(basicAuth.secret)) : undefined
  return secret === undefined
    ? site
    : { ...site, basicAuth: { key: CONTENT_KEY, ...(basicAuth as Tree), secret } }
}
