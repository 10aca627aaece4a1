/** `tutti stop`, `tutti restart` and `tutti rm`, which accept workloads and whole projects. */

import { Failure, hasCode } from '../../../node/diagnostics/errors.ts'
import type { WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import { isNamespace } from '../../../scheduler/names/namespace.ts'
import { type Call, type Command, type CommandContext, option } from '../../command.ts'
import { confirm } from '../../confirm.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report, type Written, waitForAll } from '../../output/report.ts'
import { nodeName, parseProject, unknownProject, workloadsOfProject } from '../../target.ts'
import type { ProjectAction } from './project-changes.ts'

type Resolved = { readonly written: Written } | { readonly project: readonly WorkloadView[] }

/**
 * Applies the action to a workload, or resolves the name to a project. A bare name is a project only if the node knows
 * no workload of that name.
 */
const changeOrResolve = async (
  action: ProjectAction,
  name: string,
  call: Call,
  session: CommandContext,
): Promise<Resolved> => {
  const { client } = session
  const named = parseProject(name)
  if (named !== null) {
    const project = workloadsOfProject(named, await client.with({ consistency: 'linear' }).workloads())
    if (project.length === 0) throw unknownProject(named)
    return { project }
  }
  try {
    const isNode = action === 'remove' && name.startsWith('node/')
    const result = await (isNode ? client.removeNode(nodeName(name), { force: false }) : client[action](name))
    return { written: { name, result } }
  } catch (thrown) {
    if (!hasCode(thrown, 'E_NOT_FOUND') || !isNamespace(name) || name === 'default') throw thrown
    const project = workloadsOfProject(name, await client.workloads())
    if (project.length === 0) throw thrown
    if (action === 'remove') await confirmRemoval(name, project, call, session)
    return { project }
  }
}

/**
 * A script that removes a workload "if it exists" must not remove a project of the same name. Without a terminal or
 * `--yes`, it gets E_NOT_FOUND.
 */
const confirmRemoval = async (
  name: string,
  project: readonly WorkloadView[],
  call: Call,
  session: CommandContext,
): Promise<void> => {
  const names = project.map(workload => workload.name).join(', ')
  if (!session.terminal.isInputTTY && !call.flags.is('yes'))
    throw new Failure('E_NOT_FOUND', {
      message: `there is no workload ${name}`,
      why: `${name} is a project, with ${names}`,
      try: `tutti rm ${name}/    removes all of them`,
    })
  await confirm({ name, text: `this removes the project ${name}: ${names}` }, call, session)
}

const changeTargets = (action: ProjectAction, examples: readonly string[]): Command => ({
  arguments: [
    {
      name: action === 'remove' ? 'target' : 'workload',
      description: `workload name, or PROJECT/ for a whole project${action === 'remove' ? ', or node/NAME' : ''}`,
      count: 'many',
      completes: 'workload',
      takesProject: true,
    },
  ],
  options: [
    DETACH_OPTION,
    ...(action === 'remove' ? [option('-y, --yes', 'skip confirmation if the name is a project')] : []),
  ],
  examples,
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const single: Written[] = []
    const projects = new Map<string, WorkloadView>()
    for (const name of call.args) {
      const resolved = await changeOrResolve(action, name, call, session)
      if ('written' in resolved) single.push(resolved.written)
      else for (const workload of resolved.project) projects.set(workload.name, workload)
    }
    for (const { name } of single) projects.delete(name)
    const { changeProject } = projects.size === 0 ? {} : await import('./project-changes.ts')
    const outcome = await changeProject?.(action, [...projects.values()], call, session)
    await report([...single, ...(outcome?.written ?? [])], session)
    if (outcome?.code) return outcome.code
    return action === 'restart' && !call.flags.is('detach') ? waitForAll(single, session) : 0
  },
})

export const PROJECT_COMMANDS: Readonly<Record<string, Command>> = {
  stop: changeTargets('stop', [
    'tutti stop web',
    'tutti stop shop/',
    'tutti restart web     (starts it again)',
  ]),
  restart: changeTargets('restart', ['tutti restart web', 'tutti restart shop/']),
  rm: changeTargets('remove', ['tutti rm web', 'tutti rm shop/', 'tutti rm node/ash']),
}
