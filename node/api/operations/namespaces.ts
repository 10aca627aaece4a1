/**
 * Namespace operations. A namespace exists once a client creates it or puts anything in it. Removing one removes its
 * contents. Some objects are in use until their pods have stopped, so removal takes several passes.
 */
import {
  BY_NAMESPACE,
  type ClusterObject,
  CONFIG_KIND,
  compareText,
  configKind,
  DEFAULT_NAMESPACE,
  defineKind,
  isNamespace,
  type Labels,
  type Manifest,
  namespaceOf,
  type State,
} from '../../../scheduler/index.ts'
import { Failure, hasCode, invalid } from '../../diagnostics/errors.ts'
import { checkCaller } from '../requests/access.ts'
import type { configOperations } from './configs.ts'
import {
  type Call,
  CLUSTER_OPERATOR,
  CLUSTER_VIEWER,
  type OperationDeps,
  operation,
  readForWrite,
  type Written,
} from './operation.ts'
import type { serviceOperations } from './services/services.ts'
import { type objectOperations, putStored } from './store/objects.ts'
import type { volumeOperations } from './volumes/volumes.ts'
import type { workloadOperations } from './workloads.ts'

export type Namespace = {
  readonly name: string
  readonly labels: Labels
  /** The stored object. Null if the namespace exists only implicitly. */
  readonly row: ClusterObject | null
}

type NamespaceInput = {
  readonly name: string
  readonly labels: Labels
  /** An optimistic lock, used as the command's `checkIndex`. 0 requires a new namespace. */
  readonly lock: number | null
  /** The client's original document, if it has one. */
  readonly manifest?: Manifest
}

type Removal = {
  readonly name: string
  /**
   * Replaces the row during removal, so that a client can show the namespace as terminating. If absent, the row is
   * unchanged.
   */
  readonly mark?: Pick<NamespaceInput, 'labels' | 'manifest'>
}

/** The operations that remove a namespace's contents. */
type Contents = {
  readonly configs: ReturnType<typeof configOperations>
  readonly objects: ReturnType<typeof objectOperations>
  readonly services: ReturnType<typeof serviceOperations>
  readonly volumes: ReturnType<typeof volumeOperations>
  readonly workloads: ReturnType<typeof workloadOperations>
}

const NAMESPACE_KIND = defineKind('namespaces')
const PASS_EVERY_MS = 1_000
/** After this many passes, removal stops until a client removes the namespace again. */
const PASSES_MAX = 600

export const namespaceKey = (name: string): string => NAMESPACE_KIND.key(name)

/**
 * Lists all namespaces, sorted by name. Cluster-scoped objects have no slash in their names, so they count towards the
 * default namespace.
 */
export const namespacesOf = (state: State): readonly Namespace[] => {
  const names = new Set([DEFAULT_NAMESPACE, ...state.objects.indexValues(BY_NAMESPACE).keys()])
  for (const name of state.workloads.keys()) names.add(namespaceOf(name))
  for (const { spec } of NAMESPACE_KIND.list(state)) names.add(spec.name)
  return [...names].sort(compareText).map(name => {
    const row = NAMESPACE_KIND.get(state, name) ?? null
    return { name, labels: row?.spec.labels ?? {}, row }
  })
}

export const isUsed = ({ workloads, objects }: State, namespace: string): boolean =>
  objects.indexValues(BY_NAMESPACE).has(namespace) ||
  workloads.keys().some(name => namespaceOf(name) === namespace)

const isEmpty = (state: State, namespace: string): boolean =>
  !isUsed(state, namespace) && !state.pods.values().some(pod => namespaceOf(pod.workload) === namespace)

const hasSecrets = (state: State, namespace: string): boolean =>
  CONFIG_KIND.list(state, namespace).some(({ spec }) => spec.secret)

export const namespaceOperations = (deps: OperationDeps, contents: Contents) => {
  const { gateway, clock, log } = deps

  const put = async (call: Call, input: NamespaceInput): Promise<Written> => {
    if (!isNamespace(input.name)) throw invalid(`"${input.name}" is not a valid namespace name`)
    return putStored(deps, call, { ...input, kind: NAMESPACE_KIND.name })
  }

  const removeObject = ({ spec }: ClusterObject, call: Call): Promise<unknown> => {
    const { name } = spec
    switch (spec.type) {
      case 'service':
        return contents.services.remove.run(call, { name })
      case 'volume':
        return contents.volumes.remove.run(call, { name, isForced: false })
      case 'config':
        return contents.configs[`${configKind(spec)}s`].remove.run(call, { name, whenUnused: true })
      case 'stored':
        return contents.objects.remove.run(call, { kind: spec.kind, name })
    }
  }

  /** Removes the contents. Resolves after the first pass, and continues in the background. */
  const empty = async (call: Call, namespace: string): Promise<void> => {
    let writes = 0
    // Each write needs its own request id, and must continue after the client disconnects.
    const next = (): Call => ({
      ...call,
      requestId: `${call.requestId}.${++writes}`,
      signal: new AbortController().signal,
    })

    const runPass = async (): Promise<boolean> => {
      const { workloads, objects } = gateway.state()
      // Owned objects are skipped, because they are removed with their owner.
      for (const { spec, owner } of [...workloads.values()])
        if (owner === undefined && namespaceOf(spec.name) === namespace)
          await skipIfUsed(contents.workloads.remove.run(next(), { name: spec.name }))
      for (const object of objects.select(BY_NAMESPACE, namespace))
        if (object.owner === undefined && !object.isRemoved) await skipIfUsed(removeObject(object, next()))
      if (!isEmpty(gateway.state(), namespace)) return false
      if (gateway.state().objects.has(namespaceKey(namespace)))
        await contents.objects.remove.run(next(), { kind: NAMESPACE_KIND.name, name: namespace })
      return true
    }

    const repeat = async (): Promise<void> => {
      for (let count = 1; count < PASSES_MAX; count++) {
        await new Promise<void>(resolve => void clock.after(PASS_EVERY_MS, resolve))
        if (await runPass()) return
      }
    }

    if (!(await runPass()))
      void repeat().catch(error =>
        log.warn('a namespace is not empty yet; remove it again', { namespace, error }),
      )
  }

  return {
    list: operation('list namespaces', CLUSTER_VIEWER, () => namespacesOf(gateway.state())),
    /** Creates a namespace, or changes its labels. */
    put: operation('change namespaces', CLUSTER_OPERATOR, put),
    /** Removes a namespace with its contents. It disappears once its last pod has stopped. */
    remove: operation('remove namespaces', CLUSTER_OPERATOR, async (call, { name, mark }: Removal) => {
      const state = await readForWrite(deps, call)
      if (name === DEFAULT_NAMESPACE)
        throw invalid({ message: `the namespace ${name} cannot be removed`, why: 'each cluster has it' })
      if (!state.objects.has(namespaceKey(name)) && isEmpty(state, name))
        throw new Failure('E_NOT_FOUND', `there is no namespace ${name}`, { facts: { namespace: name } })
      if (hasSecrets(state, name))
        checkCaller(call.caller, `remove the secrets of ${name}`, contents.configs.secrets.remove.access)
      if (mark !== undefined)
        await put({ ...call, requestId: `${call.requestId}.mark` }, { name, lock: null, ...mark })
      await empty(call, name)
      return { index: gateway.state().index, changed: true }
    }),
  }
}

/** Ignores the errors for an object that is already gone or still in use. The next pass retries the latter. */
const skipIfUsed = async (removal: Promise<unknown>): Promise<void> => {
  await removal.catch(thrown => {
    if (!hasCode(thrown, 'E_CONFLICT', 'E_NOT_FOUND')) throw thrown
  })
}
