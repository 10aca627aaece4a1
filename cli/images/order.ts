/** Sorts the builds of a project topologically, so that each base image is built before the images that use it. */

import { Failure } from '../../node/diagnostics/errors.ts'
import { findImagesOfTarget } from '../../node/dialects/docker/images/build/dockerfile.ts'
import { isSameImage } from '../../node/runtime/images/name.ts'
import { escapeLine } from '../output/escape.ts'
import { type ImageBuild, type NamedContext, readDockerfile, whyNotBuilt } from './build.ts'

export type OrderedBuild = {
  /** `shop/web` */
  readonly what: string
  readonly build: ImageBuild
  /** By the names that its Dockerfile has for them. */
  readonly bases: ReadonlyMap<string, NamedContext>
}

type Builds = ReadonlyMap<string, ImageBuild>

/** Independent builds keep their order. Throws E_INVALID for a cycle, and for a context that names no build. */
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
  if (whyNotBuilt(build) !== null) return bases
  const gives = ({ name, tags }: ImageBuild, image: string): boolean =>
    [name, ...tags].some(each => isSameImage(each, image))
  const findBuilder = (image: string): NamedContext | undefined => {
    // `FROM nginx` in the build of an image that is called `nginx` means the registry's.
    const found = gives(build, image)
      ? undefined
      : [...builds].findLast(([other, each]) => other !== what && gives(each, image))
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
