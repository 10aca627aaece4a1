/**
 * Helper containers that run the pause program. They give the node access to a volume's files, and keep tmpfs volumes
 * mounted.
 */
import type Dockerode from 'dockerode'
import type { ContainerCreateOptions } from 'dockerode'
import { listContainers } from '../../engine/calls.ts'
import type { PodKey } from '../../runtime.ts'
import { isLive, LABEL, ownerFilter, podFilter, podLabels, podNameIn } from '../containers.ts'
import type { PodDeps } from './deps.ts'
import { type ProgramImage, SHARED_FOLDER } from './program-image.ts'

export type OpenVolume = {
  readonly container: Dockerode.Container
  close(): Promise<void>
}

export type VolumeContainers = {
  /**
   * Creates a helper with the volume mounted at `folder`. An empty volume is populated with what the helper's image has
   * at that path, unless `noCopy` is set.
   */
  open(volume: string, folder: string, how?: { readonly noCopy: boolean }): Promise<OpenVolume>
  /**
   * Keeps a tmpfs volume mounted for the pod's lifetime. The engine empties such a volume when its last container
   * stops.
   */
  hold(key: PodKey, name: string, volume: string): Promise<void>
}

export const createVolumeContainers = (
  deps: PodDeps & { readonly image: ProgramImage },
): VolumeContainers => {
  const { engine, owner, teardown, launcher, image, abilities } = deps
  let count = 0
  let cleanup: Promise<unknown> | null = null

  const list = (label: string[]) => listContainers(engine, { label })

  const remove = (id: string) => teardown.remove(id, { force: true, users: 'end' })

  /** Removes the helpers that a crashed daemon left behind. */
  const removeStale = async (): Promise<void> => {
    for (const { Id, Labels } of await list([...ownerFilter(owner), LABEL.serves]))
      if (Labels[LABEL.pod] === undefined) await remove(Id)
  }

  const optionsFor = async (
    volume: string,
    folder: string,
    labels: Readonly<Record<string, string>>,
    NoCopy = false,
  ): Promise<ContainerCreateOptions> => ({
    Image: await image.ensure((await abilities()).architecture),
    Labels: { ...labels },
    HostConfig: {
      NetworkMode: 'none',
      Mounts: [
        { Type: 'volume', Source: volume, Target: folder, ...(NoCopy ? { VolumeOptions: { NoCopy } } : {}) },
      ],
      SecurityOpt: ['no-new-privileges'],
      RestartPolicy: { Name: 'no' },
      LogConfig: { Type: 'none', Config: {} },
    } as object,
  })

  return {
    async open(volume, folder, how) {
      cleanup ??= removeStale()
      await cleanup.catch(() => {
        cleanup = null
      })
      const labels = { [LABEL.cluster]: owner.cluster, [LABEL.node]: owner.node, [LABEL.serves]: volume }
      const name = `${volume}.${++count}`
      const id = await launcher.create(name, await optionsFor(volume, folder, labels, how?.noCopy))
      // Podman populates a volume only when the container starts.
      if ((await abilities()).isPodman) await launcher.start(id, volume)
      return { container: engine.docker.getContainer(id), close: () => remove(id) }
    },
    async hold(key, name, volume) {
      const found = await list([...podFilter(key), `${LABEL.serves}=${volume}`])
      if (found.some(isLive)) return
      for (const { Id } of found) await remove(Id)
      const options = await optionsFor(volume, SHARED_FOLDER, { ...podLabels(key), [LABEL.serves]: volume })
      await launcher.start(await launcher.create(podNameIn(key, `.${name}`), options), key.podName)
    },
  }
}
