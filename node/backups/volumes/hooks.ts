/** Runs the `before` and `after` hooks of a group of volumes around their capture, in a container of their pod. */
import {
  isEnded,
  type NodeId,
  namespaceOf,
  type Pod,
  podsOfNode,
  revisionOf,
  type State,
  slotKey,
  VOLUME_KIND,
  volumeNameOf,
} from '../../../scheduler/index.ts'
import { keyOf } from '../../agent/assignments/assignments.ts'
import { Failure, failureOf, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerKey, Runtime } from '../../runtime/runtime.ts'
import type { Journal } from './journal.ts'
import type { Report } from './volume-backups.ts'

/** Long enough for the dump of a large database. */
const HOOK_TIMEOUT_MS = 3_600_000
/** How much of a failed hook's output the user sees. */
const OUTPUT_CHARACTERS_MAX = 1_000

type Hooks = {
  readonly volume: string
  readonly key: ContainerKey
  readonly before: readonly string[] | undefined
  readonly after: readonly string[] | undefined
}

export type HookDeps = {
  readonly runtime: Pick<Runtime, 'exec'>
  readonly journal: Journal
  randomId(): string
}

/** Returns the container that runs the volume's hooks in this pod, or undefined if the pod has no such container. */
const findContainer = (
  state: State,
  pod: Pod,
  volume: string,
  named: string | undefined,
): string | undefined =>
  revisionOf(state.workloads.get(pod.workload), pod.generation)?.pod.containers.find(
    ({ name, mounts = [] }) =>
      named === undefined
        ? mounts.some(
            ({ source }) => 'volume' in source && volumeNameOf(pod.workload, pod.slot, source) === volume,
          )
        : name === named,
  )?.name

/**
 * Lists the hooks to run. Equal hooks of a group run once. A volume that no pod uses has none, because its files are at
 * rest. Throws if pods use the volume, but none can run its hooks.
 */
export const planHooks = (state: State, self: NodeId, names: readonly string[]): readonly Hooks[] => {
  const planned = new Map<string, Hooks>()
  for (const volume of names) {
    const { before, after, container } = VOLUME_KIND.get(state, volume)?.spec.policy?.backup ?? {}
    const users = podsOfNode(state, self).filter(pod => !isEnded(pod.state) && pod.volumes?.includes(volume))
    if ((before === undefined && after === undefined) || users.length === 0) continue
    const declares = (pod: Pod): number =>
      Number(
        state.workloads
          .get(pod.workload)
          ?.spec.volumePolicies?.some(each => volumeNameOf(pod.workload, pod.slot, each) === volume) === true,
      )
    // A hook is an exec, so it must not enter a pod of another tenant.
    const [key] = users
      .filter(pod => pod.state === 'running' && namespaceOf(pod.workload) === namespaceOf(volume))
      .sort((a, b) => declares(b) - declares(a))
      .flatMap(pod => {
        const name = findContainer(state, pod, volume, container)
        return name === undefined ? [] : [keyOf(state.cluster?.id ?? '', pod, name)]
      })
    if (key === undefined)
      throw new Failure('E_BACKUP_HOOK', {
        message: `the backup hooks of volume ${volume} cannot run`,
        why: `no running pod of its namespace has ${container === undefined ? 'it mounted' : `a container ${container}`}`,
        try: `tutti explain ${slotKey(users[0]!.workload, users[0]!.slot)}`,
      })
    const identity = JSON.stringify([key.pod, key.container, before, after])
    if (!planned.has(identity)) planned.set(identity, { volume, key, before, after })
  }
  return [...planned.values()]
}

/** The hook's output may contain secrets. It is only in `why`, which must not be logged or stored. */
export const runHook = async (
  { runtime }: Pick<HookDeps, 'runtime'>,
  phase: 'before' | 'after',
  { volume, key, command }: Pick<Hooks, 'volume' | 'key'> & { readonly command: readonly string[] },
): Promise<void> => {
  const failed = (how: string, output = ''): Failure =>
    new Failure('E_BACKUP_HOOK', {
      message: `the ${phase} hook of volume ${volume} ${how} in ${key.podName}`,
      ...(output === '' ? {} : { why: output }),
      try: `run the hook by hand: tutti exec ${key.podName} -- COMMAND`,
    })
  const { exitCode, output } = await runtime
    .exec(key, command, { timeoutMs: HOOK_TIMEOUT_MS })
    .catch(thrown => {
      throw failed('could not run', messageOf(thrown))
    })
  if (exitCode !== 0)
    throw failed(`exited with code ${exitCode}`, output.trim().slice(-OUTPUT_CHARACTERS_MAX))
}

/**
 * Runs `act` between the hooks. A failing `before` hook throws, and `act` does not run. The `after` hook runs whenever
 * its `before` hook was attempted. Its failure is returned, because the result of `act` is still valid.
 */
export const withHooks = async <Result>(
  deps: HookDeps,
  { hooks, report }: { readonly hooks: readonly Hooks[]; readonly report: Report },
  act: () => Promise<Result>,
): Promise<{ readonly result: Result; readonly afterFailure: Failure | null }> => {
  const owed: (Pick<Hooks, 'volume' | 'key'> & {
    readonly id: string
    readonly command: readonly string[]
  })[] = []
  let afterFailure: Failure | null = null
  let result: Result
  try {
    for (const { volume, key, before, after } of hooks) {
      if (after !== undefined) {
        const id = deps.randomId()
        owed.unshift({ id, volume, key, command: after })
        await deps.journal.put(id, { type: 'hook', volume, key, command: after })
      }
      if (before === undefined) continue
      report({ volume, phase: 'before' })
      await runHook(deps, 'before', { volume, key, command: before })
    }
    result = await act()
  } finally {
    for (const hook of owed) {
      report({ volume: hook.volume, phase: 'after' })
      for (const step of [() => runHook(deps, 'after', hook), () => deps.journal.remove(hook.id)])
        await step().catch(thrown => {
          afterFailure ??= failureOf(thrown)
        })
    }
  }
  return { result, afterFailure }
}
