/** Builds the images of a Compose project, and points its workloads at them. */
import type { CommandContext } from '../command.ts'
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
  const { imageOf, whyNotBuilt } = await import('../images/build.ts')
  for (const [what, build] of builds) {
    const why = whyNotBuilt(build)
    if (why !== null && build.isNamed)
      session.terminal.note(`${escapeLine(`${what} is not built: ${why}. ${build.name} must exist`)}\n`)
    else {
      const wanted = { ...build, pushes: pushes && build.isNamed }
      images.set(build.name, await imageOf(wanted, session, { what: escapeLine(what), isDryRun }))
    }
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
