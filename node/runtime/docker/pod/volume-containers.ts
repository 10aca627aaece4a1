/** Containers of the node's own program, which give access to volumes and keep those in memory alive. */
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
  /** It has the volume at `folder`. An empty volume gets what the program's image has there. */
  open(volume: string, folder: string): Promise<OpenVolume>
  /** Keeps a volume in memory for as long as the pod is here: the engine empties it after its last user. */
  hold(key: PodKey, name: string, volume: string): Promise<void>
}

export const createVolumeContainers = (
  parts: PodDeps & { readonly image: ProgramImage },
): VolumeContainers => {
  const { engine, owner, endings, launcher, image, abilities } = parts
  let count = 0
  let tidied: Promise<unknown> | null = null

  const list = (label: string[]) => listContainers(engine, { label })

  const remove = (id: string) => endings.remove(id, { force: true, users: 'end' })

  /** Left by a program that died meanwhile. */
  const removeFormer = async (): Promise<void> => {
    for (const { Id, Labels } of await list([...ownerFilter(owner), LABEL.serves]))
      if (Labels[LABEL.pod] === undefined) await remove(Id)
  }

  const optionsFor = async (
    volume: string,
    folder: string,
    labels: Readonly<Record<string, string>>,
  ): Promise<ContainerCreateOptions> => ({
    Image: await image.ensure((await abilities()).architecture),
    Labels: { ...labels },
    HostConfig: {
      NetworkMode: 'none',
      Mounts: [{ Type: 'volume', Source: volume, Target: folder }],
      SecurityOpt: ['no-new-privileges'],
      RestartPolicy: { Name: 'no' },
      LogConfig: { Type: 'none', Config: {} },
    } as object,
  })

  return {
    async open(volume, folder) {
      tidied ??= removeFormer()
      await tidied.catch(() => {
        tidied = null
      })
      const labels = { [LABEL.cluster]: owner.cluster, [LABEL.node]: owner.node, [LABEL.serves]: volume }
      const name = `${volume}.${++count}`
      const id = await launcher.create(name, await optionsFor(volume, folder, labels))
      // Podman fills a volume at the start only.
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
