/**
 * Namespaces. One exists when a client has created it, or as soon as something is in it. Removing one removes all that is in it. Some of that
 * is in use until pods have ended, so it takes several turns.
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
  /** Null: no client has created it. */
  readonly row: ClusterObject | null
}

type NamespaceInput = {
  readonly name: string
  readonly labels: Labels
  /** As `checkIndex` of the command. 0: it must be new. */
  readonly lock: number | null
  /** The document of the client. Absent: it has none. */
  readonly manifest?: Manifest
}

type Removal = {
  readonly name: string
  /** The row until the namespace is gone, for a client that shows which ones end. Absent: as it is. */
  readonly mark?: Pick<NamespaceInput, 'labels' | 'manifest'>
}

/** What removes the contents. */
type Contents = {
  readonly configs: ReturnType<typeof configOperations>
  readonly objects: ReturnType<typeof objectOperations>
  readonly services: ReturnType<typeof serviceOperations>
  readonly volumes: ReturnType<typeof volumeOperations>
  readonly workloads: ReturnType<typeof workloadOperations>
}

const NAMESPACE_KIND = defineKind('namespaces')
const TURN_EVERY_MS = 1_000
/** Then it stays as it is, until a client removes the namespace again. */
const TURNS_MAX = 600

export const namespaceKey = (name: string): string => NAMESPACE_KIND.key(name)

/** By name. Names of objects that are in no namespace have no slash, so they seem to be in the default one. */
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
    if (!isNamespace(input.name)) throw invalid(`"${input.name}" is no name for a namespace`)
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

  /** Resolves after the first turn. */
  const empty = async (call: Call, namespace: string): Promise<void> => {
    let writes = 0
    // Each write needs an id of its own, and goes on when the client has gone.
    const next = (): Call => ({
      ...call,
      requestId: `${call.requestId}.${++writes}`,
      signal: new AbortController().signal,
    })

    const turn = async (): Promise<boolean> => {
      const { workloads, objects } = gateway.state()
      // The others go with their owner.
      for (const { spec, owner } of [...workloads.values()])
        if (owner === undefined && namespaceOf(spec.name) === namespace)
          await leftIfUsed(contents.workloads.remove.run(next(), { name: spec.name }))
      for (const object of objects.select(BY_NAMESPACE, namespace))
        if (object.owner === undefined && !object.isRemoved) await leftIfUsed(removeObject(object, next()))
      if (!isEmpty(gateway.state(), namespace)) return false
      if (gateway.state().objects.has(namespaceKey(namespace)))
        await contents.objects.remove.run(next(), { kind: NAMESPACE_KIND.name, name: namespace })
      return true
    }

    const goOn = async (): Promise<void> => {
      for (let count = 1; count < TURNS_MAX; count++) {
        await new Promise<void>(resolve => void clock.after(TURN_EVERY_MS, resolve))
        if (await turn()) return
      }
    }

    if (!(await turn()))
      void goOn().catch(error =>
        log.warn('a namespace is not empty yet; remove it again', { namespace, error }),
      )
  }

  return {
    list: operation('list namespaces', CLUSTER_VIEWER, () => namespacesOf(gateway.state())),
    /** Creates one, or changes its labels. */
    put: operation('change namespaces', CLUSTER_OPERATOR, put),
    /** With all that is in it. It goes once its last pod has ended. */
    remove: operation('remove namespaces', CLUSTER_OPERATOR, async (call, { name, mark }: Removal) => {
      const state = await readForWrite(deps, call)
      if (name === DEFAULT_NAMESPACE)
        throw invalid({
          message: `the namespace ${name} stays`,
          why: 'each cluster has it',
        })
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

/** What is gone already, or still in use, is left to the next turn. */
const leftIfUsed = async (removal: Promise<unknown>): Promise<void> => {
  await removal.catch(thrown => {
    if (!hasCode(thrown, 'E_CONFLICT', 'E_NOT_FOUND')) throw thrown
  })
}
