/** Checks an Ingress that Tutti is to serve. One whose class has its own controller is only stored. */
import { findAddedHosts, hasOwnController, namespaceOf, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../manifests/json.ts'
import { stateToChange } from '../../operations/operation.ts'
import {
  assertHostsAvailable,
  assertNoNewRejections,
  formatSiteWarnings,
  withHostClaims,
} from '../../operations/services/site-admission.ts'
import { writtenIn } from '../object.ts'
import { classOf, reviewIngressDocument } from './ingress.ts'
import type { StoredKind } from './stored-kind.ts'

const HINT =
  'remove the setting; if your own controller enforces it, create its IngressClass first and name it in the Ingress'

export const admitIngress: NonNullable<StoredKind['admit']> = async (
  deps,
  { request, row, document },
  write,
) => {
  const owner = `${row.kind}/${row.name}`
  const namespace = namespaceOf(row.name)
  /** Returns the added hostnames. */
  const check = (state: State): readonly string[] => {
    if (hasOwnController(state, classOf(document))) return []
    const stored = state.objects.get(owner)
    const served =
      stored?.spec.type === 'stored' && !hasOwnController(state, stored.spec.siteClass) ? stored.spec : null
    const before = served && reviewIngressDocument(writtenIn(stored) as JsonMap)
    assertNoNewRejections(before, reviewIngressDocument(document), HINT)
    const hosts = findAddedHosts(served?.sites ?? [], row.sites ?? [])
    assertHostsAvailable(state, namespace, hosts)
    return hosts
  }
  const hosts = check(await stateToChange(deps, request))
  if (write === null) return
  await withHostClaims(deps, request, { owner, namespace, hosts }, async () => {
    check(deps.gateway.state())
    await write()
    return { index: deps.gateway.state().index }
  })
}

export const warningsOfIngress = (document: JsonMap, state: Pick<State, 'objects'>): readonly string[] =>
  hasOwnController(state, classOf(document)) ? [] : formatSiteWarnings(reviewIngressDocument(document))
