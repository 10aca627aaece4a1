/** Admission for the Ingresses that Tutti serves. An Ingress whose class has its own controller is only stored. */
import {
  DEFAULT_NAMESPACE,
  findAddedHosts,
  hasOwnController,
  inNamespace,
  namespaceOf,
  type State,
} from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { readForWrite } from '../../../../api/operations/operation.ts'
import {
  assertHostsAvailable,
  assertNoNewRejections,
  clusterAgeOf,
  formatSiteWarnings,
  withHostClaims,
} from '../../../../api/operations/services/site-admission.ts'
import { checkSiteRules } from '../../../../api/operations/services/site-rules.ts'
import { checkSiteSecrets } from '../../../../api/operations/tenancy/cluster-configs.ts'
import { defineRows } from '../../core/object.ts'
import type { StoredKind } from '../../stored/stored-kind.ts'
import { classOf, readIngressDocument } from './ingress.ts'

const INGRESSES = defineRows<JsonMap>('ingresses')

const HINT =
  'remove the setting; if your own controller enforces it, create its IngressClass first and name it in the Ingress'

export const admitIngress: NonNullable<StoredKind['admit']> = async (
  deps,
  { request, row, document },
  write,
) => {
  const owner = `${row.kind}/${row.name}`
  const namespace = namespaceOf(row.name)
  /** Checks the Ingress against a state, and returns the hostnames that it adds. */
  const check = (state: State): readonly string[] => {
    if (hasOwnController(state, classOf(document))) return []
    const stored = state.objects.get(owner)
    const served =
      stored?.spec.type === 'stored' && !hasOwnController(state, stored.spec.siteClass) ? stored.spec : null
    const before =
      served && readIngressDocument(row.name, INGRESSES.documentOf(stored) ?? {}, clusterAgeOf(state))
    assertNoNewRejections(before, readIngressDocument(row.name, document, clusterAgeOf(state)), HINT)
    const hosts = findAddedHosts(served?.sites ?? [], row.sites ?? [])
    assertHostsAvailable(state, namespace, hosts)
    return hosts
  }
  const state = await readForWrite(deps, request)
  const hosts = check(state)
  const oldSites = readIngressDocument(row.name, INGRESSES.read(state, row.name) ?? {}).sites
  const { sites } = readIngressDocument(row.name, document)
  checkSiteSecrets(request.caller, row.name, sites, oldSites)
  if (!hasOwnController(state, classOf(document))) await checkSiteRules(oldSites, sites)
  if (write === null) return
  await withHostClaims(deps, request, { owner, namespace, hosts }, async () => {
    check(deps.gateway.state())
    await write()
    return { index: deps.gateway.state().index }
  })
}

export const warningsOfIngress = (document: JsonMap, state: Pick<State, 'objects'>): readonly string[] => {
  if (hasOwnController(state, classOf(document))) return []
  const { namespace = DEFAULT_NAMESPACE, name } = mapOf(document, 'metadata')
  return formatSiteWarnings(readIngressDocument(inNamespace(String(namespace), String(name)), document))
}
