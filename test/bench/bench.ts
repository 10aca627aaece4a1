/**
 * Entry point of the benchmarks. Each one compares Tutti with a baseline (`peer`): another program measured in the same
 * run, or a performance target. Prints a table; `--out` writes `{"rows":[{"name","clients","ours","peer","ratio"}]}`.
 *
 * `npm run bench -- [NAME…] [--seconds N] [--clients 1,16] [--trials N] [--nodes 5,50] [--pods N] [--members 10,100]
 * [--days N] [--match TEXT] [--traces FOLDER] [--out FILE] [--plot FILE.svg]`
 */

import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { benchCli } from './cli.ts'
import { benchCrowd } from './crowd/crowd.ts'
import { benchDashboard } from './dashboard/dashboard.ts'
import { benchDocker } from './docker/docker.ts'
import { benchFalseAlarms } from './false-alarms.ts'
import { benchIdle } from './idle.ts'
import { benchKubernetes } from './kubernetes/kubernetes.ts'
import { benchMembership } from './membership.ts'
import { benchMembershipScale } from './membership-scale.ts'
import { benchObjects } from './objects.ts'
import { benchOffers } from './offers.ts'
import { plot } from './plot.ts'
import { benchPods } from './pods.ts'
import { benchProxy } from './proxy/proxy.ts'
import { benchRaft } from './raft.ts'
import { benchRelay } from './relay.ts'
import type { BenchOptions, Result, Row } from './row.ts'
import { benchScheduleScale } from './schedule/scale.ts'
import { benchSchedule } from './schedule/schedule.ts'
import { benchServices } from './services.ts'
import { benchSpike } from './spike/spike.ts'

const BENCHES: Readonly<Record<string, (options: BenchOptions) => Promise<Result>>> = {
  raft: benchRaft,
  schedule: benchSchedule,
  offers: benchOffers,
  objects: benchObjects,
  proxy: benchProxy,
  services: benchServices,
  relay: benchRelay,
  idle: benchIdle,
  crowd: benchCrowd,
  spike: benchSpike,
  pods: benchPods,
  docker: benchDocker,
  dashboard: benchDashboard,
  kubernetes: benchKubernetes,
  cli: benchCli,
  membership: benchMembership,
  'membership-scale': benchMembershipScale,
  'schedule-scale': benchScheduleScale,
  'false-alarms': benchFalseAlarms,
}
/** These simulated benchmarks are slow, so they run only when named on the command line. */
const SIMULATED = ['membership-scale', 'schedule-scale', 'false-alarms']

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '3' },
    clients: { type: 'string', default: '1,16,64,256' },
    trials: { type: 'string' },
    nodes: { type: 'string' },
    pods: { type: 'string', default: '50' },
    members: { type: 'string', default: '10,100,1000' },
    days: { type: 'string', default: '100' },
    match: { type: 'string', default: '' },
    traces: { type: 'string' },
    out: { type: 'string' },
    plot: { type: 'string' },
  },
})
const selected =
  positionals.length === 0 ? Object.keys(BENCHES).filter(name => !SIMULATED.includes(name)) : positionals
const unknown = selected.filter(name => BENCHES[name] === undefined)
if (unknown.length > 0) {
  console.error(`error: unknown benchmark ${unknown.join(', ')}\n  try: ${Object.keys(BENCHES).join(', ')}`)
  process.exit(2)
}
const options: BenchOptions = {
  seconds: Number(values.seconds),
  clients: values.clients.split(',').filter(Boolean).map(Number),
  trials: values.trials === undefined ? null : Number(values.trials),
  nodes: values.nodes?.split(',').filter(Boolean).map(Number) ?? null,
  pods: Number(values.pods),
  members: values.members.split(',').filter(Boolean).map(Number),
  days: Number(values.days),
  match: values.match,
  traces: values.traces ?? null,
}

const print = ({ head, rows }: Result): void => {
  for (const line of head) console.log(`  ${line}`)
  const width = Math.max(32, ...rows.map(({ name }) => name.length)) + 2
  console.log(
    `  ${'name'.padEnd(width)}${'clients'.padStart(8)}${'ours'.padStart(14)}${'peer'.padStart(14)}${'ratio'.padStart(9)}`,
  )
  for (const { name, clients, ours, peer, ratio } of rows) {
    const figures = [ours, peer].map(figure => figure.toFixed(figure < 100 ? 2 : 0).padStart(14)).join('')
    console.log(
      `  ${name.padEnd(width)}${String(clients).padStart(8)}${figures}${ratio.toFixed(3).padStart(9)}`,
    )
  }
}

const rows: Row[] = []
for (const name of selected) {
  console.log(`\n${name}`)
  const result = await BENCHES[name]!(options)
  rows.push(...result.rows)
  print(result)
}
if (values.out !== undefined) writeFileSync(values.out, `${JSON.stringify({ rows }, null, 2)}\n`)
if (values.plot !== undefined) writeFileSync(values.plot, plot(rows))
process.exit(0)
