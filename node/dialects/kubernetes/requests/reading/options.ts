/** Parses the ListOptions of a list or watch: selectors, pagination and resourceVersion. */
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { badRequest, invalid } from '../../core/errors.ts'
import { type FieldProblem, type Kind, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { indexOfVersion, nextIndexOf } from '../../core/row-metadata.ts'
import { parseFieldSelector } from '../../selectors/field-selector.ts'
import { labelsOf, parseLabelSelector } from '../../selectors/label-selector.ts'
import { forbiddenField, problemsIn } from '../../validation/problems.ts'

export type ListOptions = {
  /** Whether an object matches the selectors, and is visible to the caller. */
  isSelected(object: KubernetesObject): boolean
  /** False if the request has neither a label selector nor a field selector. */
  readonly hasSelector: boolean
  /** The page size, or 0 for no limit. */
  readonly limit: number
  /** The continue token, which is empty for the first page. */
  readonly continue: string
  /** The requested resourceVersion as a log index. 0 accepts any state, and null requests the latest. */
  readonly index: number | null
  /** Whether the list must be at exactly `index`, rather than at least that new. */
  readonly isExact: boolean
  readonly isWatch: boolean
  /** The first log entry whose changes a watch sends. Null if the watch starts by sending the current objects. */
  readonly watchedFromIndex: number | null
  readonly allowsBookmarks: boolean
  /** Whether a bookmark marks the end of the initial events (`sendInitialEvents`). */
  readonly marksInitialEnd: boolean
  /** The timeout of a watch, or null for none. */
  readonly timeoutMs: number | null
}

/** Throws 400, 422. */
export const parseListOptions = (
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
  const seconds = parseInteger(query, 'timeoutSeconds')
  const index = resourceVersion === '' ? null : indexOfVersion(resourceVersion)
  return {
    isSelected: object =>
      !kind.isHiddenFrom?.(caller, object.metadata) && hasLabels(labelsOf(object)) && hasFields(object),
    hasSelector: labelSelector !== '' || fieldSelector !== '',
    limit: parseInteger(query, 'limit'),
    continue: query.continue ?? '',
    index,
    isExact: query.resourceVersionMatch === 'Exact',
    isWatch,
    watchedFromIndex: (sendsInitialEvents ?? !index) ? null : nextIndexOf(resourceVersion),
    allowsBookmarks: isTrue(query.allowWatchBookmarks),
    marksInitialEnd: sendsInitialEvents === true,
    timeoutMs: seconds === 0 ? null : seconds * 1_000,
  }
}

const LIST_OPTIONS = kindNames('meta.k8s.io/v1', 'ListOptions', {
  plural: 'listoptions',
  isNamespaced: false,
})

/** Parses a boolean parameter as kube-apiserver does: `?watch` without a value is true. */
const isTrue = (text: string | undefined): boolean => text !== undefined && text !== '0' && text !== 'false'

/** Parses an integer parameter. Returns 0 if it is absent or negative. */
const parseInteger = (query: ApiRequest['query'], name: string): number => {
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
    [match !== '' && (query.continue ?? '') !== '', 'may not be combined with continue'],
    [
      isWatch && sendsInitialEvents !== null && match !== 'NotOlderThan',
      'must be set with sendInitialEvents',
    ],
    [isWatch && sendsInitialEvents === null && match !== '', 'requires sendInitialEvents in a watch'],
    [!isWatch && match !== '' && resourceVersion === '', 'requires a resourceVersion'],
    [match === 'Exact' && resourceVersion === '0', 'may not be Exact for the resourceVersion 0'],
  ]
  return problemsIn(
    ...ofMatch.map(([isWrong, why]) => isWrong && forbiddenField('resourceVersionMatch', why)),
    !isWatch &&
      sendsInitialEvents !== null &&
      forbiddenField('sendInitialEvents', 'is allowed only in a watch'),
  )
}
