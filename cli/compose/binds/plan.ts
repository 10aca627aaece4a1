/** Decides for each bind mount of a local path whether it stays a path of a node, and what it becomes otherwise. */
import { join, relative, resolve, sep } from 'node:path'
import type { Mount } from '../../../scheduler/index.ts'
import type { ImageBuild } from '../../images/build.ts'
import type { ClusterFacts } from '../cluster-facts.ts'
import { readText } from '../compose-files.ts'
import { pinnedNodesOf } from '../place.ts'
import type { ComposeProject } from '../read-compose.ts'
import { doPathsOverlap, type FormMount, isWithin } from '../workload-form.ts'
import { type BindFacts, type BindForm, chooseForm, realFilesOf } from './choose.ts'
import { type LocalContent, readLocalContent } from './local-files.ts'
import { nameForPath } from './stored-files.ts'

type LocalBind = {
  readonly workload: string
  readonly mount: FormMount
  readonly source: string
  /** `./conf`, `../shared`: the same on each machine that has the project. */
  readonly shown: string
  readonly context: BindFacts['context']
  /** The mounts of the running version at the same target, and below it. */
  readonly stored: Mount | undefined
  readonly hasStoredBelow: boolean
}

export type PlannedBind = LocalBind & {
  readonly content: LocalContent
  readonly form: BindForm | { readonly type: 'host'; readonly hostPath: string }
}

const COPIES_CONTEXT = /^[ \t]*(?:COPY|ADD)[ \t]+(?:--(?!from)\S+[ \t]+)*(?:\[[ \t]*)?"?\.\/?"?[ \t,]/im

/** Some Dockerfiles copy nothing, and leave the files to the bind mount. */
const locateInContext = (source: string, build: ImageBuild | undefined): BindFacts['context'] => {
  if (build === undefined || !isWithin(source, build.folder)) return null
  if (!isWithin(build.folder, source)) return 'inside'
  const dockerfile = build.inline ?? readText(resolve(build.folder, build.dockerfile ?? 'Dockerfile'))
  return COPIES_CONTEXT.test(dockerfile ?? '') ? 'same' : 'inside'
}

const findLocalBinds = (project: ComposeProject, { here, stored }: ClusterFacts): readonly LocalBind[] =>
  project.workloads.flatMap(({ name: workload, pod }) =>
    pod.containers.flatMap(({ name, image, mounts = [] }) => {
      const present = stored.get(workload)?.pod.containers.find(other => other.name === name)?.mounts ?? []
      const build = [...project.builds.values()].find(each => each.name === image)
      return mounts.flatMap((mount): readonly LocalBind[] => {
        const source = mount.hostPath
        if (source === undefined) return []
        const own = present.find(({ path }) => path === mount.path)
        // `${PWD}/conf` means this machine, too. On a node, an absolute path is the way to keep a bind mount.
        const isInProject =
          project.directory !== sep &&
          isWithin(source, project.directory) &&
          (here === null || (own !== undefined && !('hostPath' in own.source)))
        if (!project.relativePaths.has(source) && !isInProject) return []
        const shown = relative(project.directory, source).replaceAll(sep, '/')
        return [
          {
            workload,
            mount,
            source,
            shown: isWithin(source, project.directory) ? `./${shown}` : shown,
            context: locateInContext(source, build),
            stored: own,
            hasStoredBelow: present.some(
              ({ path, source: from }) =>
                isWithin(path, mount.path) &&
                'config' in from &&
                !mounts.some(written => written.path === path),
            ),
          },
        ]
      })
    }),
  )

/** The path of a node that the service mounts already. Its data must not be replaced because the command is typed elsewhere. */
const findKeptPath = (bind: LocalBind, all: readonly LocalBind[], facts: ClusterFacts): string | null => {
  const { stored, source, shown, workload } = bind
  if (stored === undefined || !('hostPath' in stored.source)) return null
  const { hostPath } = stored.source
  if (hostPath === source) return hostPath
  const nodes = pinnedNodesOf(facts.stored.get(workload))
  const isOnThatNode = facts.here !== null && (nodes.length === 0 || nodes.includes(facts.here))
  const isSameSource = hostPath.endsWith(shown.replace(/^(?:\.\.?\/)+/, '/').replace(/\/$/, ''))
  return !isOnThatNode && isSameSource && isWritten(bind, all) ? hostPath : null
}

const isWritten = ({ source }: LocalBind, all: readonly LocalBind[]): boolean =>
  all.some(other => other.mount.readOnly !== true && doPathsOverlap(source, other.source))

const storedFormOf = ({ stored, shown, hasStoredBelow }: LocalBind): BindFacts['stored'] => {
  if (stored === undefined || !('volume' in stored.source) || stored.source.volume !== nameForPath(shown))
    return null
  return hasStoredBelow ? 'overlay' : 'volume'
}

/** A copy or a volume of a local path, as opposed to a volume or config that the file named before. */
const wasSent = ({ stored }: LocalBind): boolean => {
  if (stored === undefined) return false
  const { source } = stored
  if ('volume' in source) return /-[\da-f]{6}$/.test(source.volume)
  return 'projected' in source || ('config' in source && source.config.startsWith('files.'))
}

export const planBinds = (project: ComposeProject, facts: ClusterFacts): readonly PlannedBind[] => {
  const binds = findLocalBinds(project, facts)
  const kept = new Map(binds.map(bind => [bind, findKeptPath(bind, binds, facts)]))
  const contents = new Map<string, LocalContent>()
  const planned = binds.map((bind): PlannedBind => {
    const { source, mount, context } = bind
    const onNode = (hostPath: string): PlannedBind => ({
      ...bind,
      content: { type: 'missing' },
      form: { type: 'host', hostPath },
    })
    const own = kept.get(bind) ?? null
    if (own !== null) return onNode(own)
    const isNew = !binds.some(other => wasSent(other) && isWithin(source, other.source))
    for (const [other, path] of isNew ? kept : [])
      if (path !== null && other.mount.readOnly !== true && isWithin(source, other.source))
        return onNode(join(path, relative(other.source, source)))
    const mayStay = isNew && facts.here !== null
    if (mayStay && (isWritten(bind, binds) || mount.propagation !== undefined)) return onNode(source)
    const content = contents.get(source) ?? readLocalContent(source)
    contents.set(source, content)
    if (mayStay && content.type !== 'file' && realFilesOf(content).length === 0) return onNode(source)
    const form = chooseForm({
      source,
      target: mount.path,
      content,
      isReadOnly: mount.readOnly === true,
      mayCreate: mount.create !== undefined,
      context,
      stored: storedFormOf(bind),
    })
    return { ...bind, content, form }
  })
  // A service that reads a data folder must see what the others write.
  const volumes = planned.filter(({ form }) => form.type === 'volume')
  return planned.map(bind => {
    const { form, content, source } = bind
    const isFile = content.type === 'file' || (content.type === 'unfit' && !content.isFolder)
    const isShared = volumes.some(
      other =>
        other.source === source || (realFilesOf(content).length === 0 && isWithin(source, other.source)),
    )
    return isShared && !isFile && form.type !== 'host' ? { ...bind, form: { type: 'volume' } } : bind
  })
}
