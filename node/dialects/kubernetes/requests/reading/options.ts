/** What a client asks of a list or watch: which objects, how many, and how new. */
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { badRequest, invalid } from '../../core/errors.ts'
import { type FieldProblem, type Kind, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { indexOfVersion, nextIndexOf } from '../../core/row-metadata.ts'
import { parseFieldSelector } from '../../selectors/field-selector.ts'
import { labelsOf, parseLabelSelector } from '../../selectors/label-selector.ts'
import { forbiddenField, problemsIn } from '../../validation/problems.ts'

export type ListOptions = {
  /** Whether an object is wanted, by its labels and fields. */
  isSelected(object: KubernetesObject): boolean
  /** False: every object is wanted. */
  readonly hasSelector: boolean
  /** 0: all. */
  readonly limit: number
  /** Empty: the first chunk. */
  readonly continue: string
  /** The entry of the log whose state is wanted. 0: any. Null: the newest. */
  readonly index: number | null
  /** No newer one either. */
  readonly isExact: boolean
  readonly isWatch: boolean
  /** The first entry of the log that a watch tells of. Null: it begins with the present objects. */
  readonly watchedFromIndex: number | null
  readonly allowsBookmarks: boolean
  /** A bookmark says when all present objects are sent. */
  readonly marksEndOfPresent: boolean
  /** Of a watch. Null: as long as the client wants. */
  readonly timeoutMs: number | null
}

/** Throws 400, 422. */
export const listOptionsOf = (
  { query, caller }: Pick<ApiRequest, 'query' | 'caller'>,
  kind: Kind,
): ListOptions => {
  const isWatch = isTrue(query.watch)
  const sendsInitialEvents = query.sendInitialEvents === undefined ? null : isTrue(query.sendInitialEvents)
  const problems = problemsOf(query, { isWatch, sendsInitialEvents })
  if (problems.length > 0) throw invalid(LIST_OPTIONS, '', problems)
  const { labelSelector = '', fieldSelector = '', resourceVersion = '' } = query
  const [hasLabels, hasFields] = [
    parsed(() => parseLabelSelector(labelSelector)),
    parsed(() => parseFieldSelector(fieldSelector, kind)),
  ]
  const seconds = wholeNumberOf(query, 'timeoutSeconds')
  const index = resourceVersion === '' ? null : indexOfVersion(resourceVersion)
  return {
    isSelected: object =>
      !kind.isHiddenFrom?.(caller, object.metadata) && hasLabels(labelsOf(object)) && hasFields(object),
    hasSelector: labelSelector !== '' || fieldSelector !== '',
    limit: wholeNumberOf(query, 'limit'),
    continue: query.continue ?? '',
    index,
    isExact: query.resourceVersionMatch === 'Exact',
    isWatch,
    watchedFromIndex: (sendsInitialEvents ?? !index) ? null : nextIndexOf(resourceVersion),
    allowsBookmarks: isTrue(query.allowWatchBookmarks),
    marksEndOfPresent: sendsInitialEvents === true,
    timeoutMs: seconds === 0 ? null : seconds * 1_000,
  }
}

const LIST_OPTIONS = kindNames('meta.k8s.io/v1', 'ListOptions', {
  plural: 'listoptions',
  isNamespaced: false,
})

/** As Go reads it: `?watch` alone is true. */
const isTrue = (text: string | undefined): boolean => text !== undefined && text !== '0' && text !== 'false'

/** 0: none. */
const wholeNumberOf = (query: ApiRequest['query'], name: string): number => {
  const text = query[name] ?? ''
  if (/^([-+]?\d{1,15})?$/.test(text)) return Math.max(0, Number(text))
  throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax`)
}

const parsed = <Value>(parse: () => Value): Value => {
  try {
    return parse()
  } catch (thrown) {
    throw badRequest((thrown as Error).message)
  }
}

const problemsOf = (
  { resourceVersion = '', resourceVersionMatch: match = '', ...query }: ApiRequest['query'],
  { isWatch, sendsInitialEvents }: { isWatch: boolean; sendsInitialEvents: boolean | null },
): readonly FieldProblem[] => {
  const known = isWatch ? ['', 'NotOlderThan'] : ['', 'Exact', 'NotOlderThan']
  const ofMatch: readonly (readonly [isWrong: boolean, why: string])[] = [
    [!known.includes(match), `must be ${known.slice(1).join(' or ')}`],
    [match !== '' && (query.continue ?? '') !== '', 'may not go with continue'],
    [
      isWatch && sendsInitialEvents !== null && match !== 'NotOlderThan',
      'must be set with sendInitialEvents',
    ],
    [isWatch && sendsInitialEvents === null && match !== '', 'needs sendInitialEvents in a watch'],
    [!isWatch && match !== '' && resourceVersion === '', 'needs a resourceVersion'],
    [match === 'Exact' && resourceVersion === '0', 'may not be Exact for the resourceVersion 0'],
  ]
  return problemsIn(
    ...ofMatch.map(([isWrong, why]) => isWrong && forbiddenField('resourceVersionMatch', why)),
    !isWatch && sendsInitialEvents !== null && forbiddenField('sendInitialEvents', 'is for watches'),
  )
}
