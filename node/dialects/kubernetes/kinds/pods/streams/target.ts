/** Resolves the pod and container that a log, exec, attach or port-forward request targets. */
import { namespaceOf, type Pod, type State } from '../../../../../../scheduler/index.ts'
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import type { Params } from '../../../../../api/requests/route.ts'
import { badRequest, notFound } from '../../../core/errors.ts'
import { type KubernetesDeps, kindNames } from '../../../core/kind.ts'
import { namespaceOfRequest } from '../../../requests/namespace.ts'
import { isDebugger } from '../view/debuggers.ts'
import { findPodView } from '../view/pod-views.ts'

const PODS = kindNames('v1', 'Pod')

/** Throws 403 for a forbidden namespace, 404 for an unknown pod, and 400 for a pod that is not scheduled yet. */
export const podOfRequest = (
  { gateway }: Pick<KubernetesDeps, 'gateway'>,
  request: ApiRequest,
  params: Params,
): Pod => {
  const namespace = namespaceOfRequest(request, PODS, params) ?? ''
  const { name = '' } = params
  const view = findPodView(gateway.state(), namespace, name)
  if (view === null) throw notFound(PODS, name)
  if (view.pod === null) throw badRequest(`pod ${name} does not have a host assigned`)
  return view.pod
}

/** Returns the container that `?container=` names, or else the pod's only regular container. Throws 400 otherwise. */
export const containerOfRequest = (
  state: State,
  { query }: Pick<ApiRequest, 'query'>,
  { name: podName = '' }: Params,
  pod: Pod,
): string => {
  const specs = state.workloads.get(pod.workload)?.spec.pod.containers ?? []
  const mains = specs.filter(({ role }) => role === undefined)
  const others = specs.filter(({ role }) => role !== undefined)
  const names = [...new Set([...mains, ...others, ...pod.containers].map(({ name }) => name))]
  const { container = '' } = query
  if (container !== '') {
    if (names.includes(container)) return container
    if (isDebugger(state, { namespace: namespaceOf(pod.workload), name: podName }, container))
      throw badRequest(
        `container ${container} of kubectl debug runs only while its client is attached, and has no logs`,
      )
    throw badRequest(`container ${container} is not valid for pod ${podName}`)
  }
  const [only = pod.containers[0]?.name] = mains.map(({ name }) => name)
  if (mains.length <= 1 && only !== undefined) return only
  throw badRequest(
    `a container name must be specified for pod ${podName}, choose one of: [${names.join(' ')}]`,
  )
}
