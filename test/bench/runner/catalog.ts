/** All benchmarks by name. Each is loaded when it runs, so that the others' modules do not affect its measurements. */
import type { BenchOptions, Report } from '../row.ts'

export type Benchmark = {
  load(): Promise<(options: BenchOptions, report: Report) => Promise<void>>
  /** The default of `--clients`, if it differs from that of the other benchmarks. */
  readonly clients?: readonly number[]
  /** The defaults of the options in quick mode. A benchmark shortens its other settings by `isQuick`. */
  readonly quick: Partial<BenchOptions>
  /** What quick mode leaves out. README.md has the same text. */
  readonly quickOmits: string
  /** A slow simulation, which runs only when it is named on the command line. */
  readonly isOptIn?: true
}

export const BENCHMARKS: Readonly<Record<string, Benchmark>> = {
  raft: {
    load: async () => (await import('../raft.ts')).benchRaft,
    quick: { clients: [1, 64], seconds: 2, trials: 4 },
    quickOmits: '16 and 256 clients, and 16 of 20 failovers; rounds last 2 s',
  },
  api: {
    load: async () => (await import('../api/api.ts')).benchApi,
    clients: [1, 64],
    quick: { seconds: 2 },
    quickOmits: 'the memory after the load; measurements are a third shorter',
  },
  schedule: {
    load: async () => (await import('../schedule/schedule.ts')).benchSchedule,
    quick: {},
    quickOmits: 'the runs through the log, except for `SchedulingBasic` with 50,000 pods',
  },
  offers: {
    load: async () => (await import('../offers.ts')).benchOffers,
    quick: { trials: 5 },
    quickOmits: '15 of 20 cycles',
  },
  objects: {
    load: async () => (await import('../objects.ts')).benchObjects,
    quick: { trials: 10 },
    quickOmits: '90 of 100 rounds',
  },
  proxy: {
    load: async () => (await import('../proxy/proxy.ts')).benchProxy,
    quick: { clients: [1, 64], seconds: 2 },
    quickOmits: '16 and 256 clients; measurements are a third shorter',
  },
  services: {
    load: async () => (await import('../services.ts')).benchServices,
    quick: { clients: [1, 64], seconds: 1, trials: 3 },
    quickOmits: '16 and 256 clients, and 2 of 5 rounds; rounds last 1 s',
  },
  relay: {
    load: async () => (await import('../relay.ts')).benchRelay,
    quick: { nodes: [5, 50, 500], seconds: 1 },
    quickOmits: '1,000 nodes, and two thirds of the commits',
  },
  idle: {
    load: async () => (await import('../idle.ts')).benchIdle,
    quick: {},
    quickOmits: 'most of the rest before the measurement, so CPU time and memory may not have settled',
  },
  crowd: {
    load: async () => (await import('../crowd/crowd.ts')).benchCrowd,
    quick: { nodes: [10] },
    quickOmits: '40 nodes, and most of the rest before the idle leader is measured',
  },
  spike: {
    load: async () => (await import('../spike/spike.ts')).benchSpike,
    quick: {},
    quickOmits: 'half of the peak load; growth, boot and scaling down take a third of the time or less',
  },
  pods: {
    load: async () => (await import('../pods.ts')).benchPods,
    quick: { pods: 10 },
    quickOmits: '40 of 50 pods',
  },
  docker: {
    load: async () => (await import('../docker/docker.ts')).benchDocker,
    quick: { trials: 5 },
    quickOmits: '15 of 20 runs, and 270 of 300 listed containers',
  },
  volumes: {
    load: async () => (await import('../volumes/volumes.ts')).benchVolumes,
    quick: { trials: 1 },
    quickOmits:
      'XFS, unless `--match xfs` selects it; 90 % of the database; 2 of 6 rounds of pgbench, which last 15 s',
    isOptIn: true,
  },
  dashboard: {
    load: async () => (await import('../dashboard/dashboard.ts')).benchDashboard,
    quick: { trials: 10 },
    quickOmits: '30 of 40 changes',
  },
  kubernetes: {
    load: async () => (await import('../kubernetes/kubernetes.ts')).benchKubernetes,
    quick: { trials: 5 },
    quickOmits: '800 of 1,000 pods, and 15 of 20 rounds',
  },
  cli: {
    load: async () => (await import('../cli.ts')).benchCli,
    quick: { trials: 5 },
    quickOmits: '15 of 20 rounds',
  },
  membership: {
    load: async () => (await import('../membership.ts')).benchMembership,
    quick: { nodes: [5], trials: 1 },
    quickOmits: '20 and 50 nodes, all but one failure of each kind, and most of the idle time',
  },
  overload: {
    load: async () => (await import('../overload/overload.ts')).benchOverload,
    quick: { minutes: 0.5 },
    quickOmits: 'all but 30 s of the 15 minutes of starvation',
    isOptIn: true,
  },
  'membership-scale': {
    load: async () => (await import('../membership-scale.ts')).benchMembershipScale,
    quick: { members: [10, 100], trials: 3 },
    quickOmits: '1,000 members, and 17 of 20 seeds',
    isOptIn: true,
  },
  'schedule-scale': {
    load: async () => (await import('../schedule/scale.ts')).benchScheduleScale,
    quick: { members: [10, 100] },
    quickOmits: '1,000 nodes',
    isOptIn: true,
  },
  'false-alarms': {
    load: async () => (await import('../false-alarms.ts')).benchFalseAlarms,
    quick: { days: 0.4 },
    quickOmits: 'all but 0.4 of 100 node-days, which is too little to see rare false positives',
    isOptIn: true,
  },
}
