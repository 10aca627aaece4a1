/** Sorts the builds of a project topologically, so that each base image is built before the images that use it. */

import { Failure } from '../../node/diagnostics/errors.ts'
import { findImagesOfTarget } from '../../node/dialects/docker/images/build/dockerfile.ts'
import { isSameImage } from '../../node/runtime/images/name.ts'
import { escapeLine } from '../output/escape.ts'
import { checkSource, type ImageBuild, type NamedContext, readDockerfile } from './build.ts'

export type OrderedBuild = {
  /** The workload that the image is built for, such as `shop/web`. */
  readonly what: string
  readonly build: ImageBuild
  /** The base images that need resolving, by their names in the Dockerfile. */
  readonly bases: ReadonlyMap<string, NamedContext>
}

type Builds = ReadonlyMap<string, ImageBuild>

/**
 * Independent builds keep their order. Throws E_INVALID for a cycle, and for a named context that refers to an unknown
 * build.
 */
export const orderBuilds = (builds: Builds): readonly OrderedBuild[] => {
  const ordered = new Map<string, OrderedBuild>()
  const visit = (what: string, path: readonly string[]): void => {
    if (ordered.has(what)) return
    if (path.includes(what))
      throw new Failure('E_INVALID', {
        message: 'the images of these services depend on each other in a cycle; nothing was built',
        why: escapeLine([...path.slice(path.indexOf(what)), what].join(' needs ')),
        try: 'check FROM, COPY --from and additional_contexts of each',
      })
    const build = builds.get(what)
    if (build === undefined)
      throw new Failure('E_INVALID', {
        message: escapeLine(`additional_contexts of ${path.at(-1)} names ${what}, which is not built`),
        why: 'the service is missing, has no build, or belongs to a profile that is not active',
        try: 'add its profile with --profile, or name an image: docker-image://IMAGE',
      })
    const bases = findBases(what, build, builds)
    for (const base of bases.values()) if ('build' in base) visit(base.build, [...path, what])
    ordered.set(what, { what, build, bases })
  }
  for (const what of builds.keys()) visit(what, [])
  return [...ordered.values()]
}

const findBases = (what: string, build: ImageBuild, builds: Builds): ReadonlyMap<string, NamedContext> => {
  const bases = new Map<string, NamedContext>()
  if (checkSource(build) !== null) return bases
  const produces = ({ name, tags }: ImageBuild, image: string): boolean =>
    [name, ...tags].some(each => isSameImage(each, image))
  const findBuilder = (image: string): NamedContext | undefined => {
    // In the build of an image named `nginx`, `FROM nginx` refers to the registry's image, not to the build itself.
    const found = produces(build, image)
      ? undefined
      : [...builds].findLast(([other, each]) => other !== what && produces(each, image))
    return found && { build: found[0] }
  }
  for (const name of findImagesOfTarget(readDockerfile(build), build.args, build.target)) {
    const named = [...(build.contexts ?? [])].find(([key]) => isSameImage(key, name))?.[1]
    const base =
      named !== undefined && 'build' in named ? named : (findBuilder(named?.image ?? name) ?? named)
    if (base !== undefined) bases.set(name, base)
  }
  return bases
}
