/**
 * The review kinds of the authorization and authentication groups, behind `kubectl auth can-i` and
 * `kubectl auth whoami`.
 */
import type { State } from '../../../../../scheduler/index.ts'
import type { Json } from '../../../../api/manifests/json.ts'
import { ADMIN, OPERATOR } from '../../../../api/operations/operation.ts'
import type { Access } from '../../../../api/requests/access.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { sentIdentity } from '../../access/impersonate.ts'
import {
  AUTHENTICATED,
  accountOfCaller,
  type BoundCaller,
  callerIn,
  userOf,
  userPermissions,
} from '../../access/permissions.ts'
import { badRequest, invalid } from '../../core/errors.ts'
import { type Kind, type KindNames, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { invalidValue } from '../../validation/problems.ts'
import { type Attributes, isAllowed, rulesFor } from './allowed.ts'

const ANYBODY = { role: 'viewer', scope: 'any' } as const

type Review = KindNames & {
  /** Defaults to any caller, for reviews about the caller itself. */
  readonly access?: Access
  evaluate(request: ApiRequest, object: KubernetesObject): Json
}

/** Creates a create-only kind. Reviews are never stored, so reads return nothing. */
const reviewKind = ({ evaluate, access = ANYBODY, ...names }: Review): Kind => ({
  ...names,
  access: { read: access, write: access },
  columns: [],
  list: () => [],
  get: () => null,
  changes: () => [],
  evaluate: (request, object) => ({ ...object, status: evaluate(request, object) }),
})

type ReviewSpec = {
  readonly resourceAttributes?: Attributes
  readonly nonResourceAttributes?: { readonly path?: string; readonly verb?: string }
  readonly namespace?: string
  // The subject, in a review about another user.
  readonly user?: string
  readonly groups?: readonly string[]
}

const ATTRIBUTES = 'exactly one of nonResourceAttributes or resourceAttributes must be specified'

/** Throws 422 unless the spec has exactly one kind of attributes. */
const parseSpec = (names: KindNames, { spec }: KubernetesObject): ReviewSpec => {
  const review = (spec ?? {}) as ReviewSpec
  const count = [review.resourceAttributes, review.nonResourceAttributes].filter(each => each).length
  if (count === 1) return review
  throw invalid({ ...names, kind: '' }, '', [invalidValue('spec.resourceAttributes', null, ATTRIBUTES)])
}

/** The non-resource URLs that every caller may read. */
const NON_RESOURCE_RULES = [
  {
    verbs: ['get'],
    nonResourceURLs: [
      '/api',
      '/api/*',
      '/apis',
      '/apis/*',
      '/healthz',
      '/livez',
      '/openapi/*',
      '/readyz',
      '/version',
    ],
  },
]

const isPublic = (path: string): boolean =>
  NON_RESOURCE_RULES[0]!.nonResourceURLs.some(url =>
    url.endsWith('*') ? path.startsWith(url.slice(0, -1)) : path === url,
  )

const adminRules = (selfReviews: readonly Kind[]): Json => ({
  incomplete: false,
  nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }, ...NON_RESOURCE_RULES],
  resourceRules: [
    { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
    ...selfReviews.map(({ group, plural }) => ({
      verbs: ['create'],
      apiGroups: [group],
      resources: [plural],
    })),
  ],
})

/** Whether the kind is a self review, which every caller may create. */
const isSelfReview = ({ evaluate, access }: Kind): boolean =>
  evaluate !== undefined && access.write.scope === 'any'

/** Derives a uid from a user name. It is the same on every node. */
const userIdOf = (state: State, name: string): string =>
  uidOf(state, { createdIndex: 0, createdAtMs: 0 }, `users/${name}`)

/** `all` returns every kind of the API. It may be called only after all kinds are created. */
export const reviewKinds = (
  { gateway, clock }: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  all: () => readonly Kind[],
): readonly Kind[] => {
  const within = (target: string | undefined) => ({ target: target || null, nowMs: clock.wallMs() })

  /** `callerAbout` returns the reviewed user with its permissions in a namespace. */
  const verdictOf = (
    { resourceAttributes, nonResourceAttributes }: ReviewSpec,
    callerAbout: (namespace: string | undefined) => BoundCaller,
  ): Json => {
    if (resourceAttributes === undefined) {
      const { path = '', verb } = nonResourceAttributes ?? {}
      const caller = callerAbout(undefined)
      const isViewer = path === '/metrics' && caller.namespace === null && caller.clusterRole === undefined
      return { allowed: caller.role === 'admin' || (verb === 'get' && (isPublic(path) || isViewer)) }
    }
    const { group = '', resource = '', namespace, name } = resourceAttributes
    const isClusterWide = all().some(
      kind => kind.group === group && kind.plural === resource && !kind.isNamespaced,
    )
    const caller = callerAbout(resource === 'namespaces' ? name : isClusterWide ? undefined : namespace)
    const { allowed, reason } = isAllowed(caller, all(), resourceAttributes)
    return { allowed, ...(reason === '' ? {} : { reason }) }
  }

  const ownVerdict = ({ caller }: ApiRequest, spec: ReviewSpec): Json =>
    verdictOf(spec, namespace => callerIn(gateway.state(), caller, within(namespace)))

  const verdictAbout = (names: KindNames, spec: ReviewSpec): Json => {
    const { user: name = '', groups = [] } = spec
    if (name === '' && groups.length === 0)
      throw invalid({ ...names, kind: '' }, '', [
        invalidValue('spec.user', '', 'at least one of user or group must be specified'),
      ])
    return verdictOf(spec, namespace => ({
      ...userPermissions(gateway.state(), { name, groups }, within(namespace)),
      name,
      via: null,
      from: null,
    }))
  }

  const rulesOf = ({ caller: requester }: ApiRequest, { spec }: KubernetesObject): Json => {
    const { namespace = '' } = (spec ?? {}) as ReviewSpec
    const state = gateway.state()
    const caller = callerIn(state, requester, within(namespace))
    const clusterWide = callerIn(state, requester, within(undefined))
    if (clusterWide.role === 'admin') return adminRules(all().filter(isSelfReview))
    const callerFor = ({ isNamespaced }: Kind): BoundCaller => (isNamespaced ? caller : clusterWide)
    const resourceRules = rulesFor(all(), callerFor, namespace)
    return { incomplete: false, nonResourceRules: NON_RESOURCE_RULES, resourceRules }
  }

  const named = (kind: string, isNamespaced = false): KindNames =>
    kindNames('authorization.k8s.io/v1', kind, { isNamespaced })
  const own = named('SelfSubjectAccessReview')
  const other = named('SubjectAccessReview')
  const local = named('LocalSubjectAccessReview', true)
  return [
    reviewKind({ ...own, evaluate: (request, object) => ownVerdict(request, parseSpec(own, object)) }),
    reviewKind({
      ...other,
      access: ADMIN,
      evaluate: (_, object) => verdictAbout(other, parseSpec(other, object)),
    }),
    reviewKind({
      ...local,
      access: OPERATOR,
      evaluate(_, object) {
        const spec = parseSpec(local, object)
        const { namespace = '' } = object.metadata
        if (spec.resourceAttributes?.namespace !== namespace)
          throw badRequest(`spec.resourceAttributes.namespace must match namespace: ${namespace}`)
        return verdictAbout(local, spec)
      },
    }),
    reviewKind({ ...named('SelfSubjectRulesReview'), evaluate: rulesOf }),
    reviewKind({
      ...kindNames('authentication.k8s.io/v1', 'SelfSubjectReview', { isNamespaced: false }),
      evaluate({ caller, headers }) {
        const { name, role, impersonation } = caller
        const account = accountOfCaller(caller)
        const groups = account === null ? [`tutti:${role}`, AUTHENTICATED] : userOf(account).groups
        const uid = userIdOf(gateway.state(), name)
        const userInfo =
          impersonation === undefined
            ? { username: name, uid, groups }
            : { username: name, groups: impersonation.groups, ...sentIdentity(headers) }
        return { userInfo }
      },
    }),
  ]
}
