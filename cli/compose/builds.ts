/** Builds the images of a Compose project, and points its workloads at them. */
import type { CommandContext } from '../command.ts'
import type { BuiltImage, NamedContext } from '../images/build.ts'
import { escapeLine } from '../output/escape.ts'
import type { ComposeProject } from './read-compose.ts'

/** By the names that the file has for them. Before anything is written: a build may fail. */
export const builtImages = async (
  { builds }: ComposeProject,
  session: CommandContext,
  { isDryRun, pushes }: { readonly isDryRun: boolean; readonly pushes: boolean },
): Promise<ReadonlyMap<string, string>> => {
  const images = new Map<string, string>()
  if (builds.size === 0) return images
  const { buildImage, whyNotBuilt } = await import('../images/build.ts')
  const { orderBuilds } = await import('../images/order.ts')
  const built = new Map<string, BuiltImage>()
  const resolve = (base: NamedContext): BuiltImage =>
    'build' in base
      ? (built.get(base.build) ?? { image: builds.get(base.build)!.name, platforms: [] })
      : { image: base.image, platforms: [] }
  for (const { what, build, bases: named } of orderBuilds(builds)) {
    const why = whyNotBuilt(build)
    if (why !== null && build.isNamed) {
      session.terminal.note(`${escapeLine(`${what} is not built: ${why}. ${build.name} must exist`)}\n`)
      continue
    }
    // An image that is not built here, and has the name that the Dockerfile uses, is no part of the digest.
    const bases = new Map(
      [...named]
        .map(([name, base]) => [name, resolve(base)] as const)
        .filter(([name, { image }]) => image !== name),
    )
    const wanted = { ...build, pushes: pushes && build.isNamed }
    const result = await buildImage(wanted, session, { what: escapeLine(what), isDryRun, bases })
    built.set(what, result)
    // A token for one namespace builds under other names, so the cluster cannot resolve those of the file.
    const aliases = result.image.startsWith(build.name) ? [] : [`${build.name}:latest`, ...build.tags]
    for (const name of [build.name, ...aliases]) images.set(name, result.image)
  }
  return images
}

/** Other services may run the same image by its name. A built image is in no registry that could be asked for it. */
export const withBuilt = (workload: Fields, images: ReadonlyMap<string, string>): Fields => {
  const { pod } = workload as { readonly pod: { readonly containers: readonly { readonly image: string }[] } }
  const containers = pod.containers.map(container => {
    const image = images.get(container.image)
    return image === undefined ? container : { ...container, image, pullPolicy: 'missing' }
  })
  return { ...workload, pod: { ...pod, containers } }
}

type Fields = Readonly<Record<string, unknown>>
