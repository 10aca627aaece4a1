/** What `tutti apply` does for a compose file beside its workloads: configs and secrets, hints, and services that are no longer in it. */
import type { WorkloadView } from '../../node/api/native/schema.ts'
import type { Call, CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import type { Written } from '../output/report.ts'
import type { FileWorkload } from '../workload-yaml.ts'
import { builtImages, withBuilt } from './builds.ts'
import { placeProject } from './place.ts'
import { type ComposeConfig, readCompose } from './read-compose.ts'

export type ComposeApply = {
  readonly workloads: readonly FileWorkload[]
  /** Before the workloads: their pods wait for them. */
  putConfigs(): Promise<readonly Written[]>
  /** Of all workloads, those of the project that the file no longer has. Tells their fate. */
  orphansOf(present: readonly WorkloadView[]): readonly WorkloadView[]
}

/** `files`: texts by path. Tells hints at once. Throws E_INVALID with everything that is wrong. */
export const prepareCompose = async (
  files: ReadonlyMap<string, string>,
  { flags }: Call,
  session: CommandContext,
): Promise<ComposeApply> => {
  const project = readCompose(files, {
    projectName: flags.text('projectName'),
    profiles: flags.list('profile'),
    envFiles: flags.list('envFile'),
    environment: session.settings.environment,
  })
  const { workloads, notes } = await placeProject(project, session)
  for (const note of [...project.warnings, ...notes]) session.terminal.note(`${escapeLine(note)}\n`)
  const isDryRun = flags.is('dryRun')
  const { client } = session
  const images = await builtImages(project, session, { isDryRun, pushes: flags.is('push') })
  return {
    workloads: workloads.map(({ at, ...value }) => ({
      name: value.name,
      value: withBuilt(value, images),
      isStopped: false,
      opensEverywhere: true,
      at,
    })),
    async putConfigs() {
      if (project.configs.length === 0) return []
      const present = new Set((await client.configs()).map(({ name }) => name))
      if (isDryRun) {
        // Only the cluster can compare the value of a secret.
        for (const { name } of project.configs)
          if (!present.has(name)) session.terminal.note(`${name} would be created\n`)
        return []
      }
      const put = async (config: ComposeConfig): Promise<Written> => {
        const { name, isSecret, data } = config
        const how = present.has(name) ? { replace: true as const } : { create: true as const }
        return {
          name,
          result: await client.putConfig(isSecret ? 'secret' : 'config', { name, data, ...how }),
        }
      }
      const written: Written[] = []
      for (const config of project.configs) written.push(await put(config))
      return written.filter(({ result }) => result.changed)
    },
    orphansOf(present) {
      const kept = new Set([
        ...workloads.map(({ name }) => name),
        ...project.left.map(name => `${project.name}/${name}`),
      ])
      const orphans = present.filter(
        ({ name, spec }) => spec.labels?.['com.docker.compose.project'] === project.name && !kept.has(name),
      )
      if (isDryRun || !flags.is('removeOrphans')) {
        const fate = flags.is('removeOrphans') ? 'would be removed' : 'runs on; --remove-orphans removes it'
        for (const { name } of orphans)
          session.terminal.note(`${name} is no longer in the file: it ${fate}\n`)
      }
      return flags.is('removeOrphans') ? orphans : []
    },
  }
}
