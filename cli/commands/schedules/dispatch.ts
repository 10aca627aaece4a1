/** `tutti dispatch`: starts a run of a scheduled or parameterized batch. */
import { waitForBatch } from '../../batch/wait.ts'
import { argument, type Command, usage } from '../../command.ts'
import { DETACH_OPTION, report } from '../../output/report.ts'

/** Parses `KEY=VALUE` arguments. Throws E_USAGE. */
export const parseParameters = (pairs: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    pairs.map(pair => {
      const at = pair.indexOf('=')
      if (at < 1) throw usage(`a parameter must be KEY=VALUE, got "${pair}"`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )

export const command: Command = {
  arguments: [
    argument('workload', 'batch name', 'one', { completes: 'workload' }),
    argument('key=value', 'parameters of the run', 'any'),
  ],
  options: [DETACH_OPTION],
  examples: ['tutti dispatch backup', 'tutti dispatch report DATE=2026-12-24 FORMAT=pdf'],
  isEndless: flags => !flags.is('detach'),
  async run(call, session) {
    const [name = '', ...pairs] = call.args
    const result = await session.client.dispatch(name, { parameters: parseParameters(pairs) })
    await report([{ name: result.run, result }], session)
    return call.flags.is('detach') ? 0 : waitForBatch({ workload: result.run, index: result.index }, session)
  },
}
