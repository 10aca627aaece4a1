/**
 * Keeps a pod's mounted configs and secrets up to date while its containers run. It also syncs after each start,
 * because a config may have changed during the image pull or while the daemon was down.
 */
import { type ContainerSpec, configOfPod, type Mount } from '../../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../../actor/actor.ts'
import { messageOf, unreachable } from '../../diagnostics/errors.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import { keyOf, type RunSource } from '../assignments/assignments.ts'
import { followsConfigs, liveConfigsOf } from '../assignments/live-mounts.ts'
import { resolveMount, type Sources } from '../assignments/resolve.ts'
import type { ContainerView } from '../container/container-view.ts'

export type FilesMessage =
  /** A config, or the state of a container, may have changed. */
  | { readonly type: 'files/Check' }
  | { readonly type: 'files/Retry' }
  /** `problem` is null if the mount now has the files of `version`. */
  | {
      readonly type: 'files/Written'
      readonly mount: LiveMount
      readonly version: string
      readonly problem: string | null
    }

type FilesDeps = {
  readonly source: RunSource
  readonly sources: Sources
  readonly runtime: Pick<Runtime, 'updateFiles'>
  views(): readonly ContainerView[]
}

type LiveMount = { readonly spec: ContainerSpec; readonly mount: Mount; readonly position: number }

/**
 * Failed updates are polled, because a secret's decryption key may arrive, or the engine may recover, without a state
 * change.
 */
const RETRY_MS = 10_000

const findLiveMounts = ({ template }: Pick<RunSource, 'template'>): readonly LiveMount[] =>
  template.containers.flatMap(spec =>
    (spec.mounts ?? []).flatMap((mount, position) =>
      liveConfigsOf(mount).length > 0 ? [{ spec, mount, position }] : [],
    ),
  )

export const hasLiveMounts = (source: Pick<RunSource, 'template'>): boolean =>
  findLiveMounts(source).length > 0

export const filesActor = ({ source, sources, runtime, views }: FilesDeps): Behavior<FilesMessage> => {
  const { cluster, pod } = source
  const mounts = findLiveMounts(source)
  /** The last attempt for each mount. */
  const attempts = new Map<LiveMount, { readonly version: string; readonly problem: string | null }>()
  /** Failed mounts whose next attempt is due. */
  const due = new Set<LiveMount>()
  let isWriting = false
  let cancelRetry = (): void => undefined

  /**
   * Returns a fingerprint of the container's run and the config versions that the mount should contain. Null if the
   * container is not running.
   */
  const versionOf = ({ spec, mount }: LiveMount): string | null => {
    const view = views().find(({ name }) => name === spec.name)
    if (view?.phase !== 'running') return null
    const rows = liveConfigsOf(mount).map(one => configOfPod(sources.state(), pod.workload, one))
    return [view.runtimeId, ...rows.map(row => row?.modifiedIndex)].join()
  }

  /** Returns why the files were not updated, or null. They stay unchanged while a required config or key is missing. */
  const write = async ({ spec, mount, position }: LiveMount): Promise<string | null> => {
    const resolved = await resolveMount(source, spec, mount, sources)
    if ('missing' in resolved) return resolved.missing
    if (resolved.source.type === 'files')
      await runtime.updateFiles?.(keyOf(cluster, pod, spec.name), position, resolved.source)
    return null
  }

  const writeNext = (ctx: ActorContext<FilesMessage>): void => {
    if (isWriting || !followsConfigs(sources.state(), pod)) return
    for (const mount of mounts) {
      const version = versionOf(mount)
      const isDue = due.delete(mount)
      if (version === null || (version === attempts.get(mount)?.version && !isDue)) continue
      isWriting = true
      const written = (problem: string | null): FilesMessage => ({
        type: 'files/Written',
        mount,
        version,
        problem,
      })
      return ctx.pipe(write(mount), written, thrown => written(messageOf(thrown)))
    }
  }

  return {
    start: writeNext,
    receive(message, ctx) {
      switch (message.type) {
        case 'files/Check':
          return writeNext(ctx)
        case 'files/Retry':
          for (const [mount, { problem }] of attempts) if (problem !== null) due.add(mount)
          return writeNext(ctx)
        case 'files/Written': {
          const { mount, version, problem } = message
          if (problem !== null) {
            if (problem !== attempts.get(mount)?.problem)
              ctx.log.warn('mounted files not updated', {
                pod: pod.id,
                path: mount.mount.path,
                error: problem,
              })
            cancelRetry()
            cancelRetry = ctx.after(RETRY_MS, { type: 'files/Retry' })
          }
          attempts.set(mount, { version, problem })
          isWriting = false
          return writeNext(ctx)
        }
        default:
          return unreachable(message)
      }
    },
  }
}
