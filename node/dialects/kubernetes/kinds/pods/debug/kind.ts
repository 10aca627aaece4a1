/** The pod subresource `ephemeralcontainers`, through which `kubectl debug` adds a debug container to a running pod. */
import { inNamespace, isSame } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import { VIEWER } from '../../../../../api/operations/operation.ts'
import { SESSION_ACCESS } from '../../../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import {
  type FieldProblem,
  type Kind,
  type KubernetesDeps,
  partVerbs,
  type Subresource,
} from '../../../core/kind.ts'
import type { KubernetesObject } from '../../../core/object.ts'
import { timeOf } from '../../../core/row-metadata.ts'
import { readHandlers } from '../../../requests/read.ts'
import { writeHandlers } from '../../../requests/write.ts'
import {
  duplicate,
  fieldNotFound,
  forbiddenField,
  problemsIn,
  required,
} from '../../../validation/problems.ts'
import { absent, check, label, mapsOf, needed } from '../../../validation/rules.ts'
import { DEBUGGERS, DEBUGGERS_KIND, type Debugger, debuggersOf, rowOfPod } from '../view/debuggers.ts'

const FIELD = 'ephemeralContainers'

/** Validates an update of the ephemeral containers. `before` and `after` are pod specs. */
const debuggerProblems = (before: JsonMap, after: JsonMap): readonly FieldProblem[] => {
  const [old, desired] = [mapsOf(before, FIELD), mapsOf(after, FIELD)]
  const others = new Set(
    ['containers', 'initContainers'].flatMap(list => mapsOf(before, list).map(({ name }) => name)),
  )
  const changed = old.flatMap(one => {
    const current = desired.find(({ name }) => name === one.name)
    if (current !== undefined && isSame(one, current)) return []
    const why = `existing ephemeral containers ${JSON.stringify(one.name)} may not be`
    return [forbiddenField(`spec.${FIELD}`, `${why} ${current === undefined ? 'removed' : 'changed'}`)]
  })
  if (changed.length > 0) return changed
  const names = new Set(others)
  return desired.flatMap((container, at) => {
    const path = `spec.${FIELD}[${at}]`
    const { name = '', targetContainerName: target, command, stdin } = container
    const isTaken = names.has(name)
    names.add(name)
    const isNew = !old.some(one => one.name === name)
    const needsCommand = absent('Tutti accepts args only with a command; use kubectl debug -- COMMAND')
    const needsStdin = 'Tutti runs it only while a client is attached; use kubectl debug -i'
    return problemsIn(
      isTaken && duplicate(`${path}.name`, name),
      check(container, { name: label, image: needed() }, path),
      isNew && !command && check(container, { args: needsCommand }, path),
      target !== undefined && !others.has(target) && fieldNotFound(`${path}.targetContainerName`, target),
      isNew && stdin !== true && required(`${path}.stdin`, needsStdin),
    )
  })
}

const SUPPORTED = new Set([
  ...['name', 'image', 'command', 'args', 'env', 'stdin', 'stdinOnce', 'tty', 'targetContainerName'],
  // These fields are ignored without a warning, because clients or defaulting fill them in.
  ...['resources', 'imagePullPolicy', 'terminationMessagePath', 'terminationMessagePolicy'],
])
/** Every debug container gets SYS_PTRACE, so this security context needs no warning. */
const TRACING: JsonMap = { capabilities: { add: ['SYS_PTRACE'] } }

const debuggerWarnings = (container: JsonMap, path: string): readonly string[] =>
  Object.keys(container)
    .filter(
      field => !SUPPORTED.has(field) && !(field === 'securityContext' && isSame(container[field], TRACING)),
    )
    .map(field => `${path}.${field} has no effect`)

export type PodMetadata = KubernetesObject['metadata']

/** Updates a pod's debug containers with optimistic locking. Throws E_CONFLICT after a concurrent write. */
export const writeDebuggers = async (
  { gateway, operations }: Pick<KubernetesDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  { name, namespace = '', uid = '' }: PodMetadata,
  change: (current: readonly Debugger[]) => readonly Debugger[],
): Promise<void> => {
  const state = gateway.state()
  const debuggers = change(debuggersOf(state, { name, namespace, uid }))
  const owner = { apiVersion: 'v1', kind: 'Pod', name, uid }
  const document = { metadata: { name, namespace, ownerReferences: [owner] }, debuggers }
  await operations.store(DEBUGGERS_KIND).put(request, {
    name: inNamespace(namespace, name),
    document,
    lock: rowOfPod(state, { name, namespace })?.modifiedIndex ?? 0,
  })
}

/** A variant of the Pod kind that updates only `ephemeralContainers`. As in Kubernetes, other changes are ignored. */
const debugKind = (deps: KubernetesDeps, pods: Kind): Kind => ({
  ...pods,
  problemsOf: (document, before) =>
    debuggerProblems((before?.spec ?? {}) as JsonMap, (document.spec ?? {}) as JsonMap),
  async put({ request, document, before, isDryRun }) {
    const old = mapsOf(before!.spec as JsonMap, 'ephemeralContainers').map(({ name }) => name)
    // Compare by name, because a patch may insert new containers before existing ones.
    const added = mapsOf(document.spec as JsonMap, 'ephemeralContainers').filter(
      ({ name }) => !old.includes(name),
    )
    const createdAt = timeOf(deps.clock.wallMs())
    if (!isDryRun && added.length > 0)
      await writeDebuggers(deps, request, before!.metadata, current => [
        ...current,
        ...added.map(spec => ({ spec, createdAt })),
      ])
    return added.flatMap((spec, at) => debuggerWarnings(spec, `spec.ephemeralContainers[${old.length + at}]`))
  },
})

export const debugSubresources = (deps: KubernetesDeps, pods: Kind): readonly Subresource[] => {
  const kind = debugKind(deps, pods)
  const handlers = { ...readHandlers(deps, kind), ...writeHandlers(deps, kind, [kind]) }
  return partVerbs(DEBUGGERS, { read: VIEWER, write: SESSION_ACCESS.debug }, handlers)
}
