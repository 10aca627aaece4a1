/** `tutti machines set`: configures cluster autoscaling: the hook that adds and removes machines, and the limits. */
import { type Command, type Flags, option, usage } from '../../command.ts'
import { report } from '../../output/report.ts'

const TIMES = { idle: 'idleMs', coolDown: 'coolDownMs', startWithin: 'startMs' } as const

const parseTimes = (flags: Flags): Readonly<Record<string, number>> =>
  Object.fromEntries(
    Object.entries(TIMES).flatMap(([flag, field]) => {
      const ms = flags.duration(flag)
      return ms === null ? [] : [[field, ms]]
    }),
  )

export const command: Command = {
  options: [
    option('--min <count>', 'minimum number of nodes; default: 1'),
    option('--max <count>', 'maximum number of nodes'),
    option('--webhook <url>', 'URL that receives a JSON POST to add or remove machines'),
    option('--command <program>', 'program that receives the same JSON on stdin; required on each voter'),
    option('--idle <duration>', 'idle time before a machine is removed; default: 10m'),
    option('--cool-down <duration>', 'delay of scale-down after a scale-up; default: 2m'),
    option('--start-within <duration>', 'time limit for a new machine to join; default: 10m'),
  ],
  examples: [
    'tutti machines set --min 3 --max 20 --webhook https://machines.example.org/tutti',
    'tutti machines set --max 20 --command /etc/tutti/machines',
    'tutti machines set --idle 5m      (other settings are unchanged)',
  ],
  async run({ flags }, session) {
    const [min, max] = [flags.whole('min', 1), flags.whole('max', 1)]
    const [webhook, program] = [flags.text('webhook'), flags.text('command')]
    const request = {
      ...(min === null ? {} : { min }),
      ...(max === null ? {} : { max }),
      ...(webhook === null ? {} : { webhook }),
      ...(program === null ? {} : { command: program }),
      ...parseTimes(flags),
    }
    if (Object.keys(request).length === 0)
      throw usage('there is nothing to change', { try: 'tutti machines set --max 20' })
    await report([{ name: 'machines', result: await session.client.setMachines(request) }], session)
  },
}
