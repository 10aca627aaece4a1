/** `tutti rollback`: rolls a workload back to an earlier version. */
import { argument, type Command, usage } from '../../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, reportAndWait } from '../../output/report.ts'
import { readVersionName } from './version-name.ts'

/** Throws E_USAGE. */
const parseVersion = (text: string): number => {
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw usage(`"${text}" is not a valid version`, {
    why: 'versions are numbers, as tutti history shows them',
    try: 'omit it for the last stable version',
  })
}

export const command: Command = {
  arguments: [
    argument('workload', 'workload name, optionally with a version: web@3', 'one', { completes: 'workload' }),
    argument('version', 'target version; default: the last stable version', 'optional'),
  ],
  options: [DETACH_OPTION],
  examples: ['tutti rollback web', 'tutti rollback web 3', 'tutti rollback web@3'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const [text = '', second] = call.args
    const { name, version } =
      second === undefined
        ? await readVersionName(text, session)
        : { name: text, version: parseVersion(second) }
    const result = await session.client.rollback(name, version)
    return reportAndWait([{ name, result }], call, session)
  },
}
