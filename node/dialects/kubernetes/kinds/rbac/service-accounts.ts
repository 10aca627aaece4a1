/**
 * ServiceAccounts and their `token` subresource. Every namespace has an account named `default`, even if no client has
 * created it.
 */

import type { State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { recordAuditEvent } from '../../../../api/operations/operation.ts'
import { json } from '../../../../api/requests/reply.ts'
import { type AccountClaims, signAccountToken, TOKEN_ISSUER } from '../../../../ca/account-token.ts'
import { accountRow } from '../../access/permissions.ts'
import { badRequest, conflict, invalid, notFound } from '../../core/errors.ts'
import { type Kind, type KubernetesDeps, kindNames, type Subresource } from '../../core/kind.ts'
import { timeOf } from '../../core/row-metadata.ts'
import { readDocument } from '../../requests/document.ts'
import { existing } from '../../requests/namespace.ts'
import { transactional } from '../../requests/transaction.ts'
import { type BuiltIn, withBuiltIn } from '../../stored/built-in.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { invalidValue } from '../../validation/problems.ts'
import { isTerminating, namespaceNames } from '../cluster/namespaces.ts'
import { podObject } from '../pods/view/object.ts'
import { findPodView } from '../pods/view/pod-views.ts'

const PODS = kindNames('v1', 'Pod')

/** `spec.boundObjectRef` of a TokenRequest. */
type BoundObject = {
  readonly apiVersion?: string
  readonly kind?: string
  readonly name?: string
  readonly uid?: string
}

/** Resolves the pod that a token is bound to. Throws 400, 404 and 409 with kube-apiserver's messages. */
const findBoundPod = (
  state: State,
  { namespace, account }: Pick<AccountClaims, 'namespace' | 'account'>,
  { apiVersion = '', kind = '', name = '', uid = '' }: BoundObject,
): NonNullable<AccountClaims['pod']> => {
  if (kind !== PODS.kind || apiVersion !== PODS.version)
    throw badRequest(
      `cannot bind token to object of type ${apiVersion}, Kind=${kind}: Tutti supports only pods`,
    )
  const seen = findPodView(state, namespace, name)
  if (seen === null) throw notFound(PODS, name)
  if (seen.pod === null) throw badRequest(`pod ${name} does not have a host assigned`)
  const { metadata, spec } = podObject(state, seen)
  if ((spec as JsonMap).serviceAccountName !== account)
    throw badRequest(
      `cannot bind token for serviceaccount "${account}" to pod running with different serviceaccount name.`,
    )
  const why = `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`
  if (uid !== '' && uid !== metadata.uid) throw conflict(PODS, name, why)
  return { name, uid: seen.pod.id }
}

const NAMES = kindNames('v1', 'ServiceAccount', { shortNames: ['sa'] })
const TOKEN = kindNames('authentication.k8s.io/v1', 'TokenRequest')

const OWN_NAME = 'default'
const TOKEN_SECONDS = 3_600
// The same limits as in Kubernetes.
const TOKEN_SECONDS_MIN = 600
const TOKEN_SECONDS_MAX = 2 ** 32

type TokenSpec = {
  readonly expirationSeconds?: number
  readonly audiences?: readonly string[]
  readonly boundObjectRef?: BoundObject | null
}

/** Returns the error for a token lifetime, or null if the lifetime is valid. */
const validateLifetime = (seconds: number): string | null => {
  if (seconds < TOKEN_SECONDS_MIN) return 'may not specify a duration less than 10 minutes'
  return seconds > TOKEN_SECONDS_MAX ? 'may not specify a duration larger than 2^32 seconds' : null
}

export const serviceAccountKind = (deps: KubernetesDeps): Kind => {
  const stored = storedKind(deps, {
    ...NAMES,
    columns: [
      {
        name: 'Secrets',
        type: 'integer',
        cell: ({ secrets }) => ((secrets ?? []) as readonly unknown[]).length,
      },
    ],
  })
  const { operations } = deps

  /** The TokenRequest subresource, for `kubectl create token`. The token has the account's permissions. */
  const createToken: Subresource = {
    name: 'token',
    method: 'POST',
    verb: 'create',
    bodyKind: { group: TOKEN.group, version: TOKEN.version, kind: TOKEN.kind },
    access: operations.tokens.create.access,
    async handler(request, { namespace = '', name = '' }) {
      const state = deps.gateway.state()
      const { uid = '' } = existing(state, kind, namespace, name).metadata
      const { object } = await readDocument(request, TOKEN, 'Warn')
      const sent = (object.spec ?? {}) as TokenSpec
      const { expirationSeconds = TOKEN_SECONDS, boundObjectRef } = sent
      const audiences = sent.audiences?.length ? sent.audiences : [TOKEN_ISSUER]
      const why = validateLifetime(expirationSeconds)
      if (why !== null)
        throw invalid(TOKEN, '', [invalidValue('spec.expirationSeconds', expirationSeconds, why)])
      const claims = { namespace, account: name }
      const issuedAtMs = deps.clock.wallMs()
      const expiresAtMs = issuedAtMs + expirationSeconds * 1_000
      const token = signAccountToken(state.cluster!, {
        ...claims,
        // An implicit `default` account gets another uid when a client later writes it, so the token is not bound to
        // the uid.
        ...(accountRow(state, claims) === null ? {} : { uid }),
        ...(boundObjectRef ? { pod: findBoundPod(state, claims, boundObjectRef) } : {}),
        audiences,
        issuedAtMs,
        expiresAtMs,
      })
      recordAuditEvent(deps, request, { action: 'token', target: `serviceaccount/${namespace}/${name}` })
      const status = { token, expirationTimestamp: timeOf(expiresAtMs) }
      const spec = { ...sent, audiences, expirationSeconds }
      return json({ ...object, metadata: { ...object.metadata, name, namespace }, spec, status }, 201)
    },
  }

  const defaultAccounts = (state: State, namespace: string | null): readonly BuiltIn[] =>
    (namespace === null ? namespaceNames(state) : [namespace]).map(each => ({
      metadata: { name: OWN_NAME, namespace: each },
      identity: each,
    }))
  const whole = withBuiltIn(deps, stored, defaultAccounts, (state, name) => !isTerminating(state, name))
  const kind = { ...transactional(deps, whole), subresources: [createToken] }
  return kind
}
