/**
 * The Pod kind. Reads render the pods of all workloads, whichever API created them, from the replicated state (view/).
 * A pod that a client creates directly is a bare pod, stored as a workload with one replica (bare/). The subresources
 * are in streams/ (logs, exec, attach, port-forward), debug/ and eviction.ts.
 */

import {
  DEFAULT_NAMESPACE,
  inNamespace,
  isEnded,
  podsOfWorkload,
  type State,
} from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { acceptDocument } from '../../../../api/manifests/shared-workload.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { forbidden } from '../../core/errors.ts'
import { type Kind, type KindFactory, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { transactional } from '../../requests/transaction.ts'
import { subresourcesOf } from '../controllers/subresources.ts'
import { withoutAdmitted } from '../pod-spec/admitted.ts'
import { podWithDefaults } from '../pod-spec/defaults.ts'
import { withClassPriority } from '../pod-spec/priority-class.ts'
import { templateProblems, updateProblems } from '../pod-spec/problems.ts'
import { podWarnings } from '../pod-spec/warnings.ts'
import { cacheDeletedWorkloads } from '../workloads/deleted-workloads.ts'
import { removePod } from '../workloads/remove-pod.ts'
import { findWorkload, freeWorkloadName } from '../workloads/workloads.ts'
import { PODS } from './bare/translation.ts'
import { podChanges } from './changes.ts'
import { debugSubresources } from './debug/kind.ts'
import { bindingOf, evictionOf } from './eviction.ts'
import { attachStreams, execStreams } from './streams/commands.ts'
import { logStream } from './streams/logs/log.ts'
import { forwardStreams } from './streams/ports/forward.ts'
import { POD_COLUMNS } from './view/columns.ts'
import { podObject } from './view/object.ts'
import { allPodViews, findPodView } from './view/pod-views.ts'

const KIND = 'Pod'
const NAMES = kindNames('v1', KIND)

export const podKinds: KindFactory = deps => {
  const own = transactional(deps, podKind(deps), () => true)
  const subresources = [
    logStream(deps),
    ...execStreams(deps),
    ...attachStreams(deps),
    ...forwardStreams(deps),
    evictionOf(deps, own),
    bindingOf(own),
    ...debugSubresources(deps, own),
    ...subresourcesOf(deps, own, false),
  ]
  return [{ ...own, subresources }]
}

/** Throws 403 if a bare pod's service account does not exist. A controller's pods wait for the account instead. */
const assertAccount = (state: State, namespace: string, { metadata, spec }: KubernetesObject): void => {
  const { serviceAccountName: account } = spec as { readonly serviceAccountName?: string }
  if (!account || account === 'default') return
  if (state.objects.has(`serviceaccounts/${inNamespace(namespace, account)}`)) return
  const why = `error looking up service account ${namespace}/${account}: serviceaccount "${account}" not found`
  throw forbidden(NAMES, metadata.name, why)
}

const podKind = (deps: KubernetesDeps): Kind => ({
  ...NAMES,
  shortNames: ['po'],
  categories: ['all'],
  access: { read: VIEWER, write: OPERATOR },
  columns: POD_COLUMNS,
  withDefaults(document, before) {
    const [desired, old] = [document.spec ?? {}, before?.spec ?? {}] as readonly JsonMap[]
    const spec = withClassPriority(deps.gateway.state(), desired!, old!)
    return podWithDefaults({ ...document, spec } as Json as never) as Json as KubernetesObject
  },
  problemsOf(document, before) {
    const problems = templateProblems(document as Json as JsonMap)
    return problems.length > 0 || before === null
      ? problems
      : updateProblems(before.spec as JsonMap, document.spec as JsonMap)
  },
  list(state, namespace) {
    cacheDeletedWorkloads(deps, state)
    return [...allPodViews(state, namespace)].values().map(view => podObject(state, view))
  },
  get(state, namespace, name) {
    cacheDeletedWorkloads(deps, state)
    const view = findPodView(state, namespace, name)
    return view && podObject(state, view)
  },
  changes(state, entry) {
    cacheDeletedWorkloads(deps, state)
    return podChanges(state, entry)
  },
  async put({ request, document: received, before, lock, isDryRun }) {
    const { ephemeralContainers, ...own } = withoutAdmitted(received.spec as JsonMap)
    // A pod update cannot change ephemeral containers. On creation, keep the field so that translation rejects it.
    const spec = before === null && ephemeralContainers !== undefined ? { ...own, ephemeralContainers } : own
    const document = { ...received, spec }
    const { gateway, operations } = deps
    const { name, namespace = DEFAULT_NAMESPACE, deletionTimestamp } = document.metadata
    const state = gateway.state()
    const current = findWorkload(state, KIND, namespace, name)
    if (current === null) assertAccount(state, namespace, document)
    const warnings = podWarnings(state, document.spec, 'spec')
    if (isDryRun) return [...acceptDocument(PODS, current, document as Json).warnings, ...warnings]
    const input = {
      name: current?.spec.name ?? freeWorkloadName(state, KIND, namespace, name),
      translation: PODS,
      document: document as Json,
      lock,
      ...(deletionTimestamp === undefined ? {} : { stopped: true as const }),
    }
    return [...(await operations.workloads.applyDocument.run(request, input)).warnings, ...warnings]
  },
  async remove({ request, object: { metadata }, graceSeconds, isDryRun }) {
    const { gateway, operations } = deps
    const { name, namespace = DEFAULT_NAMESPACE } = metadata
    const state = gateway.state()
    const view = findPodView(state, namespace, name)
    if (view === null || isDryRun) return
    const graceMs = graceSeconds === null ? undefined : graceSeconds * 1_000
    const bare = findWorkload(state, KIND, namespace, name)
    if (bare === null) {
      if (view.pod !== null) await removePod(deps, request, { pod: view.pod, graceMs })
      return
    }
    const input = { name: bare.spec.name }
    const isStopped = podsOfWorkload(state, bare.spec.name).every(pod => isEnded(pod.state))
    if (!isStopped) await operations.containers.retire.run(request, { ...input, graceMs })
    // Deleting the workload frees the pod's name. `--force` does so without waiting for the pod to stop.
    if (isStopped || graceMs === 0) await operations.workloads.remove.run(request, input)
  },
})
