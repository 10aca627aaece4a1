/** Builds machines and workloads like those of Kubernetes' scheduler_perf. */
import type { PodAffinity, Resources, WorkloadSpec } from '../../../scheduler/index.ts'
import type { Machine } from './core.ts'

const MEBIBYTE = 2 ** 20
export const POD: Resources = { cpuMillis: 100, memoryBytes: 500 * MEBIBYTE }
export const LARGE_POD: Resources = { cpuMillis: 900, memoryBytes: 500 * MEBIBYTE }
const CAPACITY = { cpuMillis: 4_000, memoryBytes: 32 * 1_024 * MEBIBYTE }

export const machines = (count: number, zones = 1): readonly Machine[] =>
  Array.from({ length: count }, (_, number) => ({
    capacity: CAPACITY,
    labels: { zone: `zone-${number % zones}` },
  }))

type Facts = Partial<Omit<WorkloadSpec, 'place'>> & { readonly place?: Partial<WorkloadSpec['place']> }

export const workload = (
  name: string,
  count: number,
  { place, ...facts }: Facts = {},
  resources: Resources = POD,
): WorkloadSpec => ({
  name,
  kind: 'service',
  count,
  pod: {
    labels: {},
    containers: [{ name: 'main', image: 'pause', command: [], env: {}, ports: [], resources, health: null }],
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null, ...place },
  restart: { policy: 'always', backoffMs: 1_000, backoffMsMax: 30_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
  ...facts,
})

/** Builds a pod affinity or anti-affinity rule, by zone or by node. */
export const affinity = (facts: Partial<PodAffinity>): { readonly place: Facts['place'] & object } => ({
  place: { podAffinity: [{ selector: 'self', topologyKey: 'node.name', hard: true, weight: 1, ...facts }] },
})
