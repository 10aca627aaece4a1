/**
 * Tenant isolation for images: a token bound to a namespace may tag and remove only images under that namespace's
 * prefix. Pure.
 */
import { Failure } from '../../../diagnostics/errors.ts'
import { isOfNamespace, namespacePrefixOf } from '../../../runtime/images/name.ts'
import type { Caller } from '../../requests/request.ts'
import type { ImageDocument } from './documents.ts'

/** Throws E_FORBIDDEN. */
export const checkOwnNames = ({ namespace, name: caller }: Caller, names: readonly string[]): void => {
  if (namespace === null) return
  // Digests are rejected, because an engine resolves a digest in any repository.
  const foreign = names.find(name => name.includes('@') || !isOfNamespace(name, namespace))
  if (foreign === undefined) return
  throw new Failure('E_FORBIDDEN', {
    message: `the image name "${foreign}" is outside the namespace ${namespace}`,
    why: `${caller} is bound to that namespace, and other image names are shared by the whole cluster`,
    try: `a name that begins with ${namespacePrefixOf(namespace)}`,
  })
}

/** The images that the caller may list, each with the names that it may see. */
export const visibleImages = (
  { namespace }: Caller,
  images: readonly ImageDocument[],
): readonly ImageDocument[] => {
  if (namespace === null) return images
  const own = (names: ImageDocument['RepoTags']): readonly string[] =>
    (names ?? []).filter(name => isOfNamespace(name, namespace))
  return images
    .map(image => ({ ...image, RepoTags: own(image.RepoTags), RepoDigests: own(image.RepoDigests) }))
    .filter(({ RepoTags }) => RepoTags.length > 0)
}
