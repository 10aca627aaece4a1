/** Helpers for the node failure scenarios: a cheap workload, and queries of node and pod state. */
import * as assert from 'uvu/assert'
import type { NodeView } from '../../../../node/dialects/native/schema/api.ts'
import { until } from '../../../harness/run-command.ts'
import type { LabCluster } from '../../cluster.ts'
import type { Host } from '../../host.ts'

/** Lab options for hosts without container engines. */
export const WITHOUT_ENGINE = { hasEngine: false } as const

/** Runs the workload `web` with `count` idle processes, and waits until all are running. */
export const runWeb = async (host: Host, count: number): Promise<void> => {
  const done = await host.tutti([
    'run',
    '--name',
    'web',
    '--count',
    String(count),
    '--timeout',
    '60s',
    '--',
    'sleep',
    '100000',
  ])
  assert.is(done.code, 0, done.stderr)
}

export const scaleWeb = async (host: Host, count: number): Promise<void> => {
  const done = await host.tutti(['scale', `web=${count}`, '--timeout', '60s'])
  assert.is(done.code, 0, done.stderr)
}

export const nodeOf = async (cluster: LabCluster, host: Host, witness: Host): Promise<NodeView | null> =>
  (await cluster.nodes(witness)).find(({ name }) => name === host.name) ?? null

/** Waits until `witness` lists the node in this state. Returns the milliseconds waited. */
export const waitForNodeState = async (
  cluster: LabCluster,
  host: Host,
  { state, witness }: { readonly state: NodeView['state']; readonly witness: Host },
): Promise<number> => {
  const startedMs = performance.now()
  await until(
    `${host.name} to be marked ${state}`,
    60_000,
    async () => ((await nodeOf(cluster, host, witness))?.state === state ? true : null),
    () => witness.nodeLog(),
    100,
  )
  return performance.now() - startedMs
}

/** Serializes the pods with their IDs and nodes. The string changes when a pod is moved or replaced. */
export const layout = async (cluster: LabCluster, witness: Host): Promise<string> => {
  const pods = await cluster.pods(witness)
  return pods
    .map(pod => `${pod.name} ${pod.id} ${pod.node} ${pod.state}`)
    .sort()
    .join('\n')
}

/** Counts the running pods on a host, according to `witness`. */
export const countOn = async (cluster: LabCluster, host: Host, witness: Host): Promise<number> =>
  (await cluster.pods(witness)).filter(pod => pod.node === host.name && pod.state === 'running').length

export const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
