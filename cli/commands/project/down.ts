/** `tutti down`: removes the workloads and configs of a Compose project. Volumes and secrets are retained. */

import { hasCode } from '../../../node/diagnostics/errors.ts'
import type { WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import { isNamespace, isOneOff, namespaceOf } from '../../../scheduler/index.ts'
import { argument, type Call, type Command, type CommandContext, option, usage } from '../../command.ts'
import { PROJECT_LABEL } from '../../compose/project-label.ts'
import { escapeLine } from '../../output/escape.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report, type Written } from '../../output/report.ts'
import { parseProject, workloadsOfProject } from '../../target.ts'
import { changeProject } from './project-changes.ts'

const readProjectName = async ({ args, flags }: Call, { settings }: CommandContext): Promise<string> => {
  const [given = flags.text('projectName')] = args
  if (args.length > 0 && (flags.has('projectName') || flags.has('file')))
    throw usage('the project is named twice: give a name, -p or -f')
  if (given !== null) {
    const name = parseProject(given) ?? given
    if (isNamespace(name)) return name
    throw usage(`"${given}" is not the name of a project`, {
      try: `tutti rm ${given}    removes one workload`,
    })
  }
  const { findProjectName } = await import('../../compose/find-project.ts')
  const { environment } = settings
  const sources = {
    files: flags.list('file'),
    envFiles: flags.list('envFile'),
    projectName: null,
    environment,
  }
  const found = findProjectName(sources)
  if (found !== null) return found
  throw usage('there is no Compose file in this folder or above it', { try: 'tutti down PROJECT' })
}

/** Removes the project's configs, except those that another workload still uses. */
const removeConfigs = async (project: string, { client }: CommandContext): Promise<readonly Written[]> => {
  const written: Written[] = []
  for (const { name, labels, usedBy } of await client.configsOf('config')) {
    if (namespaceOf(name) !== project || labels[PROJECT_LABEL] !== project || usedBy.length > 0) continue
    try {
      written.push({ name, result: await client.removeConfig('config', name) })
    } catch (thrown) {
      if (!hasCode(thrown, 'E_NOT_FOUND') && !hasCode(thrown, 'E_CONFLICT')) throw thrown
    }
  }
  return written
}

const reportRetained = async (
  project: string,
  workloads: readonly WorkloadView[],
  { client, terminal, ownName }: CommandContext,
): Promise<void> => {
  const [volumes, secrets] = await Promise.all([client.volumes(), client.configsOf('secret')])
  for (const [what, verb, items] of [
    ['workloads not created by Compose', 'rm', workloads],
    ['volumes', 'volume rm', volumes],
    ['secrets', 'secret rm', secrets],
  ] as const) {
    const names = items.map(({ name }) => name).filter(name => namespaceOf(name) === project)
    if (names.length > 0)
      terminal.note(`${what} were kept; to remove them: ${ownName} ${verb} ${escapeLine(names.join(' '))}\n`)
  }
}

export const command: Command = {
  arguments: [
    argument('project', 'project name; default: from the Compose file in this directory', 'optional', {
      completes: 'project',
    }),
  ],
  options: [
    option('-f, --file <path>', 'Compose file that names the project', {
      isRepeatable: true,
      completes: 'file',
    }),
    option('-p, --project-name <name>', 'project name, as for tutti apply', { completes: 'project' }),
    option('--env-file <path>', 'environment file to use instead of .env', {
      isRepeatable: true,
      completes: 'file',
    }),
    DETACH_OPTION,
  ],
  examples: ['tutti down', 'tutti down shop'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const project = await readProjectName(call, session)
    const { client, terminal } = session
    const { namespace } = await client.whoami()
    // A token for another namespace would see an empty project, which looks like success. This request fails
    // instead.
    if (namespace !== null && namespace !== project) await client.workload(`${project}/`)
    const all = workloadsOfProject(project, await client.with({ consistency: 'linear' }).workloads())
    const own = all.filter(({ spec }) => spec.labels?.[PROJECT_LABEL] === project || isOneOff(spec.pod))
    const { written } = await changeProject('remove', own, call, session)
    await report([...written, ...(await removeConfigs(project, session))], session)
    if (own.length === 0) terminal.note(`the project ${project} has no services to remove\n`)
    await reportRetained(
      project,
      all.filter(workload => !own.includes(workload)),
      session,
    )
  },
}
