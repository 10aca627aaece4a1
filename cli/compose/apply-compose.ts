/** What `tutti apply` does for a compose file beside its workloads: configs and secrets, hints, and services that are no longer in it. */
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import type { Call, CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import type { Written } from '../output/report.ts'
import type { FileWorkload } from '../workload-yaml.ts'
import { sendLocalFiles } from './binds/send.ts'
import { removeUnusedFiles } from './binds/unused-files.ts'
import { builtImages, withBuilt } from './builds.ts'
import { fetchClusterFacts } from './cluster-facts.ts'
import { checkInternalNetworks, placeProject } from './place.ts'
import { type ComposeConfig, readCompose } from './read-compose.ts'

export type ComposeApply = {
  readonly workloads: readonly FileWorkload[]
  /** Before the workloads: their pods wait for them. */
  putConfigs(): Promise<readonly Written[]>
  /** Of all workloads, those of the project that the file no longer has. Tells their fate. */
  orphansOf(present: readonly WorkloadView[]): readonly WorkloadView[]
}

/** The file names it below `configs` or `secrets`. */
const isDeclared = ({ labels, outlivesProject }: ComposeConfig): boolean =>
  labels === undefined && !outlivesProject

/** `files`: texts by path. Tells hints at once. Throws E_INVALID with everything that is wrong. */
export const prepareCompose = async (
  files: ReadonlyMap<string, string>,
  { flags }: Call,
  session: CommandContext,
): Promise<ComposeApply> => {
  const read = readCompose(files, {
    projectName: flags.text('projectName'),
    profiles: flags.list('profile'),
    envFiles: flags.list('envFile'),
    environment: session.settings.environment,
  })
  const { client } = session
  const { role, grants, namespace } = await client.whoami()
  const facts = await fetchClusterFacts(read.name, session, { isBound: namespace !== null })
  checkInternalNetworks(read, facts)
  const sent = sendLocalFiles(read, facts, {
    mayWriteSecrets: role === 'admin' || grants.includes('secrets'),
  })
  const project = await placeProject(sent, facts, client)
  const { workloads } = project
  for (const note of project.warnings) session.terminal.note(`${escapeLine(note)}\n`)
  const isDryRun = flags.is('dryRun')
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
      const stored = await client.configs()
      const present = new Set(stored.map(({ name }) => name))
      if (isDryRun) {
        // Only the cluster can compare the value of a secret.
        for (const { name } of project.configs.filter(isDeclared))
          if (!present.has(name)) session.terminal.note(`${name} would be created\n`)
        return []
      }
      const put = async (config: ComposeConfig): Promise<Written> => {
        const { name, isSecret, data } = config
        const own = config.outlivesProject ? {} : { 'com.docker.compose.project': project.name }
        const labels = { ...stored.find(other => other.name === name)?.labels, ...config.labels, ...own }
        const how = present.has(name) ? { replace: true as const } : { create: true as const }
        return {
          name,
          result: await client.putConfig(isSecret ? 'secret' : 'config', { name, data, labels, ...how }),
        }
      }
      const written: Written[] = []
      for (const config of project.configs) {
        const one = await put(config)
        // A secret changes in place, which replaces pods.
        if (isDeclared(config) || (config.isSecret && present.has(config.name))) written.push(one)
      }
      await removeUnusedFiles(project, { present: stored, workloads: [...facts.stored.keys()] }, client)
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
