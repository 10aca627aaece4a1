/** `tutti scale`: sets the desired number of pods. */
import { argument, type Command, usage } from '../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, reportAndWait, type Written } from '../output/report.ts'

/** Parses `web=5 db=2` or `web 5`. Throws E_USAGE. */
export const parseCounts = (args: readonly string[]): readonly (readonly [name: string, count: number])[] => {
  const [first, second] = args
  if (args.length === 2 && /^\d{1,6}$/.test(second ?? '') && first?.includes('=') === false)
    return [[first, Number(second)]]
  return args.map(text => {
    const match = /^([^=]+)=(\d{1,6})$/.exec(text)
    if (match === null)
      throw usage(`"${text}" has no pod count`, { try: `tutti scale ${text.split('=')[0] || 'web'}=5` })
    return [match[1] as string, Number(match[2])] as const
  })
}

export const command: Command = {
  arguments: [
    argument('workload=count', 'workload and pod count, such as web=5', 'many', { completes: 'scaling' }),
  ],
  options: [DETACH_OPTION],
  examples: ['tutti scale web=5', 'tutti scale web=5 api=2 -d'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const written: Written[] = []
    for (const [name, count] of parseCounts(call.args)) {
      written.push({ name, result: await session.client.scale(name, count) })
    }
    return reportAndWait(written, call, session)
  },
}
