/** Images for several kinds of processors: each is built where there is such a one, and all have one name. */

import { hasCode } from '../../node/diagnostics/errors.ts'
import type { BuildersView } from '../../node/dialects/docker/images/build/schema.ts'
import { readJson } from '../client/http.ts'
import type { CommandContext } from '../command.ts'

export const fetchBuilders = async ({ client }: Pick<CommandContext, 'client'>): Promise<BuildersView> => {
  try {
    return (await readJson(await client.engine('GET', 'build/nodes'))) as BuildersView
  } catch (thrown) {
    // Earlier versions lack the route.
    if (!hasCode(thrown, 'E_NOT_FOUND', 'E_VERSION')) throw thrown
    const able = (await client.nodes()).filter(
      ({ state, runtime }) => state === 'alive' && runtime === 'docker',
    )
    return { prefix: '', nodes: able.map(({ name, platform }) => ({ name, platform: platform ?? null })) }
  }
}

/** `linux/amd64,linux/arm64`. Null in a cluster of one kind: there, images are built as with Docker. */
export const platformsOf = ({ nodes }: BuildersView): string | null => {
  const platforms = new Set(nodes.flatMap(({ platform }) => platform ?? []))
  return platforms.size < 2 ? null : [...platforms].sort().join()
}

/** `shop-web:3f2a…-linux-arm64` */
export const variantName = (image: string, platform: string): string =>
  `${image}-${platform.replaceAll('/', '-')}`

/** Of one of several builds. */
export type Step = {
  /** For people: ` for linux/arm64`. */
  readonly what: string
  readonly platform: string | null
  readonly names: readonly string[]
  /** The images of the steps before, which the names of this one mean, too. */
  readonly variants: readonly string[]
  /** The nodes to choose from. Null: any, also for processors that no node has, as far as its engine can build for them. */
  readonly nodes: readonly string[] | null
}

/** `names`: what the image is called; the first one is its own. */
export const stepsOf = (
  platforms: string | null,
  names: readonly [string, ...string[]],
  builders: BuildersView,
): readonly Step[] => {
  const all = platforms?.split(',') ?? []
  if (all.length < 2) return [{ what: '', platform: platforms, names, variants: [], nodes: null }]
  const variants = all.map(platform => variantName(names[0], platform))
  return all.map((platform, at) => {
    const isLast = at === all.length - 1
    const nodes = builders.nodes.filter(node => node.platform === platform).map(({ name }) => name)
    return {
      what: ` for ${platform}`,
      platform,
      names: [variants[at]!, ...(isLast ? names : [])],
      variants: isLast ? variants.slice(0, -1) : [],
      nodes: nodes.length === 0 ? null : nodes,
    }
  })
}
