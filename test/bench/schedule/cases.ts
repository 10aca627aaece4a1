/**
 * Scheduling workloads, with the names and sizes of Kubernetes' scheduler_perf and of Nomad's and Swarm's benchmarks.
 * `floor` is the baseline in pods per second: the threshold in Kubernetes' CI, or the published result.
 */
import type { WorkloadSpec } from '../../../scheduler/index.ts'
import { type Core, type Machine, nodeId } from './core.ts'
import { affinity, LARGE_POD, machines, POD, workload } from './specs.ts'

export type Case = {
  readonly name: string
  readonly floor: number
  readonly machines: readonly Machine[]
  /** Workloads that already run when the measurement starts. */
  readonly before?: readonly WorkloadSpec[]
  readonly measured: readonly WorkloadSpec[]
  /** The case takes many minutes, so it runs only when selected by name. */
  readonly isLong?: true
  /** Some of the case's pods are unschedulable. */
  readonly isPartial?: true
  /** Runs after the pods of `before` have started, and before the measured workloads are applied. */
  prepare?(core: Core): void
  /** Runs after each plan. */
  between?(core: Core, number: number): void
}

const ZONE = 'zone'
const one = (count: number, facts: Parameters<typeof workload>[2] = {}, resources = POD) => [
  workload('measured', count, facts, resources),
]
const first = (count: number, facts: Parameters<typeof workload>[2] = {}) => [workload('first', count, facts)]

const spreading = (hard: boolean) => affinity({ topologyKey: ZONE, maxSkew: hard ? 5 : 1, hard })
const near = (hard: boolean) => affinity({ topologyKey: ZONE, atLeast: 1, hard })
const apart = (hard: boolean) => affinity({ atMost: 0, hard })

/** The number of workloads that are created and removed during the measurement. */
const CHURNS = 100
const churn = (core: Core, number: number): void => {
  if (number >= CHURNS) return
  core.run(workload(`churn-${number}`, 1))
  if (number > 0) core.do({ type: 'workload/Remove', atMs: core.nowMs, name: `churn-${number - 1}` })
}

const KUBERNETES: readonly Case[] = [
  {
    name: 'SchedulingBasic/5000Nodes_10000Pods',
    floor: 680,
    machines: machines(5_000),
    before: first(1_000),
    measured: one(10_000),
  },
  {
    name: 'SchedulingBasic/5000Nodes_50000Pods',
    floor: 810,
    machines: machines(5_000),
    before: first(5_000),
    measured: one(50_000),
  },
  {
    name: 'SchedulingDaemonset/15000Nodes',
    floor: 1_100,
    machines: machines(15_000),
    measured: ['a', 'b'].map(name => workload(name, 0, { kind: 'global' })),
  },
  {
    name: 'SchedulingWithMixedChurn/5000Nodes_10000Pods',
    floor: 710,
    machines: machines(5_000),
    measured: one(10_000),
    between: churn,
  },
  {
    name: 'SchedulingWhileGated/1Node_10000GatedPods',
    isPartial: true,
    floor: 910,
    machines: [{ capacity: { cpuMillis: 4_000_000, memoryBytes: 2 ** 45 } }],
    before: [
      workload('gate', 1, {
        place: {
          constraints: [{ attribute: ZONE, operator: '==', values: ['none'], hard: true, weight: 1 }],
        },
      }),
    ],
    measured: [workload('gated', 10_000, { dependsOn: ['gate'] }), ...one(20_000)],
  },
  {
    name: 'SchedulingDeletedPodsWithFinalizers/5000Node_5000DeletingPods',
    floor: 830,
    machines: machines(5_000),
    before: first(5_000),
    measured: one(5_000),
    prepare: core => core.do({ type: 'workload/Stop', atMs: core.nowMs, name: 'first' }),
  },
  {
    name: 'PreemptionBasic/1000Nodes',
    floor: Number.NaN,
    machines: machines(1_000),
    before: [workload('first', 4_000, {}, LARGE_POD)],
    measured: one(1_000, { priority: 10 }, { ...POD, cpuMillis: 3_000 }),
    between: core => core.syncPods(),
  },
  {
    name: 'PreemptionAsync/5000Nodes',
    floor: 570,
    machines: machines(5_000),
    before: [workload('first', 20_000, {}, LARGE_POD)],
    measured: one(5_000, { priority: 10 }, { ...POD, cpuMillis: 3_000 }),
    between: core => core.syncPods(),
  },
  {
    name: 'Unschedulable/5kNodes/100Init/10kPods',
    isPartial: true,
    floor: 590,
    machines: machines(5_000),
    before: [workload('first', 100, {}, { ...POD, cpuMillis: 9_000 })],
    measured: one(10_000),
  },
  {
    name: 'TopologySpreading/5000Nodes_5000Pods',
    floor: 460,
    machines: machines(5_000, 3),
    before: first(5_000),
    measured: one(5_000, spreading(true)),
  },
  {
    name: 'PreferredTopologySpreading/5000Nodes_5000Pods',
    floor: 340,
    machines: machines(5_000, 3),
    before: first(5_000),
    measured: one(5_000, spreading(false)),
  },
  {
    name: 'DefaultTopologySpreading/5000Nodes_50000Pods',
    floor: 160,
    machines: machines(5_000, 3),
    before: first(5_000),
    measured: one(50_000, { place: { spread: [ZONE] } }),
  },
  {
    name: 'SchedulingNodeAffinity/5000Nodes_10000Pods',
    floor: 220,
    machines: machines(5_000, 2),
    before: first(5_000),
    measured: one(10_000, {
      place: {
        constraints: [
          { attribute: ZONE, operator: 'in', values: ['zone-1', 'zone-9'], hard: true, weight: 1 },
        ],
      },
    }),
  },
  {
    name: 'SchedulingPodAntiAffinity/5000Nodes_2000Pods',
    floor: 60,
    machines: machines(5_000),
    before: first(1_000, apart(true)),
    measured: one(2_000, apart(true)),
  },
  {
    name: 'SchedulingPodMatchingAntiAffinity/5000Nodes_5000Pods',
    floor: 595,
    machines: machines(5_000),
    before: first(1_000, apart(true)),
    measured: one(5_000),
  },
  {
    name: 'SchedulingPodAffinity/5000Nodes_5000Pods',
    floor: 35,
    machines: machines(5_000),
    before: first(5_000, near(true)),
    measured: one(5_000, near(true)),
  },
  {
    name: 'SchedulingPreferredPodAffinity/5000Nodes_5000Pods',
    floor: 90,
    machines: machines(5_000),
    before: first(5_000),
    measured: one(5_000, near(false)),
  },
  {
    name: 'SchedulingPreferredPodAntiAffinity/5000Nodes_5000Pods',
    floor: 90,
    machines: machines(5_000),
    before: first(5_000),
    measured: one(5_000, apart(false)),
  },
  {
    name: 'MixedSchedulingBasePod/5000Nodes_5000Pods',
    floor: 140,
    machines: machines(5_000),
    before: [near(true), apart(true), near(false), apart(false), {}].map((facts, number) =>
      workload(`first-${number}`, 2_000, facts),
    ),
    measured: one(5_000),
  },
]

/** Jobs of different sizes that together request 70 % of the cluster's capacity. */
const jobs = (count: number, share = 1): readonly WorkloadSpec[] =>
  Array.from({ length: count }, (_, number) => {
    const cpuMillis = Math.floor((6 + (number % 5) * 4) * share)
    const memoryBytes = Math.floor((40 + (number % 7) * 24) * 2 ** 20 * share)
    return workload(`job-${number}`, 1_000, { place: { strategy: 'binpack' } }, { cpuMillis, memoryBytes })
  })

/** Declares a fifth of the nodes dead. Each has ten pods. */
const loseNodes = (core: Core): void => {
  for (let number = 0; number < 1_000; number++) {
    const verdict = { id: nodeId(number), state: 'dead', reason: 'it is silent' } as const
    core.do({ type: 'node/Verdict', atMs: core.nowMs, ...verdict })
  }
}

const OTHERS: readonly Case[] = [
  {
    // Tutti's target: all pods are rescheduled within one second.
    name: '1000Of5000NodesDie/10000Pods',
    floor: 10_000,
    machines: machines(5_000),
    before: Array.from({ length: 100 }, (_, number) => workload(`first-${number}`, 500)),
    measured: [],
    prepare: loseNodes,
  },
  { name: 'Nomad C1M', isLong: true, floor: 3_750, machines: machines(5_000), measured: jobs(1_000) },
  { name: 'Nomad C2M', isLong: true, floor: 1_500, machines: machines(6_100), measured: jobs(2_000, 0.61) },
  {
    // The baseline is one cycle of Mesos' allocator, which offered each agent to a framework in 1.06 s.
    name: 'Mesos/10000Agents_1000Frameworks',
    floor: 10_000 / 1.06,
    machines: machines(10_000),
    measured: Array.from({ length: 1_000 }, (_, number) => workload(`framework-${number}`, 10)),
  },
  {
    name: 'Swarm/1kNodes100kTasks',
    floor: 4_400,
    machines: machines(1_000),
    measured: one(100_000, {}, { cpuMillis: 1, memoryBytes: 0 }),
  },
]

export const CASES: readonly Case[] = [...KUBERNETES, ...OTHERS]
