/** Builds the images of a Compose project, and points its workloads at them. */
import type { CommandContext } from '../command.ts'
import type { BuiltImage, NamedContext } from '../images/build.ts'
import { escapeLine } from '../output/escape.ts'
import type { ComposeProject } from './read-compose.ts'

/**
 * Builds the images, and maps their names in the Compose file to the built names. Runs before any write, because a
 * build may fail.
 */
export const buildImages = async (
  { builds }: ComposeProject,
  session: CommandContext,
  { isDryRun, pushes }: { readonly isDryRun: boolean; readonly pushes: boolean },
): Promise<ReadonlyMap<string, string>> => {
  const images = new Map<string, string>()
  if (builds.size === 0) return images
  const { buildImage, checkSource } = await import('../images/build.ts')
  const { orderBuilds } = await import('../images/order.ts')
  const built = new Map<string, BuiltImage>()
  const resolve = (base: NamedContext): BuiltImage =>
    'build' in base
      ? (built.get(base.build) ?? { image: builds.get(base.build)!.name, platforms: [] })
      : { image: base.image, platforms: [] }
  for (const { what, build, bases: named } of orderBuilds(builds)) {
    const why = checkSource(build)
    if (why !== null && build.isNamed) {
      session.terminal.note(`${escapeLine(`${what} is not built: ${why}. ${build.name} must exist`)}\n`)
      continue
    }
    // Skip bases that resolve to the name already in the Dockerfile. They are not built here, and must not affect
    // the digest.
    const bases = new Map(
      [...named]
        .map(([name, base]) => [name, resolve(base)] as const)
        .filter(([name, { image }]) => image !== name),
    )
    const request = { ...build, pushes: pushes && build.isNamed }
    const result = await buildImage(request, session, { what: escapeLine(what), isDryRun, bases })
    built.set(what, result)
    // A namespace-scoped token builds under prefixed names, so the cluster cannot resolve the file's names and tags.
    // Map those too.
    const aliases = result.image.startsWith(build.name) ? [] : [`${build.name}:latest`, ...build.tags]
    for (const name of [build.name, ...aliases]) images.set(name, result.image)
  }
  return images
}

/**
 * Points containers at the built images, including services that only refer to one by name. The pull policy becomes
 * `missing`, because no registry has a built image.
 */
export const withBuilt = (workload: Fields, images: ReadonlyMap<string, string>): Fields => {
  const { pod } = workload as { readonly pod: { readonly containers: readonly { readonly image: string }[] } }
  const containers = pod.containers.map(container => {
    const image = images.get(container.image)
    return image === undefined ? container : { ...container, image, pullPolicy: 'missing' }
  })
  return { ...workload, pod: { ...pod, containers } }
}

type Fields = Readonly<Record<string, unknown>>
