/** `tutti autoscale`: configures horizontal autoscaling of a workload. */
import { argument, type Command, type Flags, option, usage } from '../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, reportAndWait } from '../output/report.ts'

/** Builds the `autoscale` field of a workload file from the flags. The node validates the values. */
const buildAutoscale = (flags: Flags, name: string): Readonly<Record<string, unknown>> => {
  const max = flags.whole('max', 1)
  if (max === null) throw usage('--max is required', { try: `tutti autoscale ${name} --max 10` })
  const [url, query, value] = [flags.text('prometheus'), flags.text('query'), flags.text('value')]
  const queryFlags = [url, query, value].filter(text => text !== null).length
  if (queryFlags > 0 && queryFlags < 3) throw usage('--prometheus, --query and --value must be used together')
  const metrics = {
    cpu: flags.text('cpu'),
    memory: flags.text('memory'),
    connections: flags.text('connections'),
    query: queryFlags === 0 ? null : { url, query, value },
  }
  const given = Object.entries(metrics).filter(([, metric]) => metric !== null)
  return {
    min: flags.whole('min', 1) ?? 1,
    max,
    ...(given.length === 0 ? { cpu: '80%' } : Object.fromEntries(given)),
    ...(flags.text('downAfter') === null ? {} : { downAfter: flags.text('downAfter') }),
  }
}

export const command: Command = {
  arguments: [argument('workload', 'workload name', 'one', { completes: 'workload' })],
  options: [
    option('--min <count>', 'minimum number of pods; default: 1'),
    option('--max <count>', 'maximum number of pods'),
    option('--cpu <percent>', 'target CPU utilization; default: 80%'),
    option('--memory <percent>', 'target memory utilization'),
    option('--connections <number>', 'target new connections per second per pod'),
    option('--prometheus <url>', 'Prometheus server for --query'),
    option('--query <query>', 'PromQL query that returns one number'),
    option('--value <number>', 'target value of --query per pod'),
    option('--down-after <duration>', 'stabilization window for scaling down; default: 5m'),
    option('--off', 'disable autoscaling, and keep the current count'),
    DETACH_OPTION,
  ],
  examples: [
    'tutti autoscale web --min 2 --max 10 --cpu 70%',
    'tutti autoscale worker --max 20 --prometheus http://10.0.0.5:9090 --query "sum(jobs_waiting)" --value 50',
    'tutti autoscale web --off',
  ],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const [name = ''] = call.args
    const { spec, modifiedIndex } = await session.client.workload(name)
    const { autoscale: _previous, ...rest } = spec
    const desired = call.flags.is('off') ? rest : { ...rest, autoscale: buildAutoscale(call.flags, name) }
    const result = await session.client.apply({ spec: desired, checkIndex: modifiedIndex })
    return reportAndWait([{ name, result }], call, session)
  },
}
