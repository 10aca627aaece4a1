/** The filters of `docker images` and `docker image prune`. */
import { type ImageDocument, namesIn } from '../../../api/operations/images/documents.ts'
import type { Act } from '../protocol/deps.ts'
import { ageAndLabels, type Filters } from '../protocol/filters.ts'
import { getImage } from './find.ts'

/**
 * Engines evaluate `reference`, which uses their pattern syntax. The other filters are evaluated here, because they
 * need the names or images of all nodes, or are newer than many engines.
 */
export const LIST_FILTERS = ['reference', 'dangling', 'before', 'since', 'label', 'label!', 'until']
export const PRUNE_FILTERS = ['dangling', 'label', 'label!', 'until']

type Matches = (image: ImageDocument) => boolean

/** The caller applies `dangling`. Throws E_NOT_FOUND if `before` or `since` names an unknown image. */
export const imageFilter: Act<[Filters], Matches> = async (deps, request, filters) => {
  const matchesBase = ageAndLabels(filters, deps.clock.wallMs())
  const all: Matches[] = [image => matchesBase(image.Labels ?? {}, createdMsOf(image))]
  for (const name of filters.get('before') ?? []) {
    const { image } = await getImage(deps, request, name)
    all.push(other => createdMsOf(other) < createdMsOf(image))
  }
  for (const name of filters.get('since') ?? []) {
    const { image } = await getImage(deps, request, name)
    all.push(other => other.Id !== image.Id && createdMsOf(other) > createdMsOf(image))
  }
  return image => all.every(matches => matches(image))
}

/** Truncates to seconds, because lists have Unix seconds and `inspect` has an ISO timestamp. */
const createdMsOf = ({ Created = 0 }: ImageDocument): number =>
  typeof Created === 'number' ? Created * 1_000 : Math.floor(Date.parse(Created) / 1_000) * 1_000

export const isDangling = (image: ImageDocument): boolean => namesIn(image).length === 0
