/**
 * Multi-platform images. Each platform's variant is built on a node with that CPU architecture, and all variants share
 * one image name.
 */

import { hasCode } from '../../node/diagnostics/errors.ts'
import type { BuildersView } from '../../node/dialects/docker/images/build/schema.ts'
import { readJson } from '../client/http.ts'
import type { CommandContext } from '../command.ts'

export const fetchBuilders = async ({ client }: Pick<CommandContext, 'client'>): Promise<BuildersView> => {
  try {
    return (await readJson(await client.engine('GET', 'build/nodes'))) as BuildersView
  } catch (thrown) {
    // Nodes of earlier Tutti versions lack this route, so derive the builders from the node list.
    if (!hasCode(thrown, 'E_NOT_FOUND', 'E_VERSION')) throw thrown
    const builders = (await client.nodes()).filter(
      ({ state, runtime }) => state === 'alive' && runtime === 'docker',
    )
    return { prefix: '', nodes: builders.map(({ name, platform }) => ({ name, platform: platform ?? null })) }
  }
}

/**
 * Returns the nodes' platforms, such as `linux/amd64,linux/arm64`. Null in a single-platform cluster, where images are
 * built as in Docker.
 */
export const platformsOf = ({ nodes }: BuildersView): string | null => {
  const platforms = new Set(nodes.flatMap(({ platform }) => platform ?? []))
  return platforms.size < 2 ? null : [...platforms].sort().join()
}

/** Returns the name of a platform's variant, such as `shop-web:3f2a…-linux-arm64`. */
export const variantName = (image: string, platform: string): string =>
  `${image}-${platform.replaceAll('/', '-')}`

/** The build for one platform. */
export type Step = {
  /** Suffix for progress messages, such as ` for linux/arm64`. */
  readonly what: string
  readonly platform: string | null
  readonly names: readonly string[]
  /**
   * In the last step of a multi-platform build: the single-platform images that the earlier steps built. The final
   * image names cover these and the image of the last step, like a manifest list. Empty in all other steps.
   */
  readonly variants: readonly string[]
  /**
   * The nodes that may run the build. Null means any node; its engine may then have to cross-build for a platform that
   * no node has.
   */
  readonly nodes: readonly string[] | null
}

/** Plans one build per platform. `names` are the image's names, starting with the one that contains the digest. */
export const planSteps = (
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
