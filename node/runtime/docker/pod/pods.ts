/** What pods have on an engine beside their containers: a sandbox, volumes, and files in memory. */
import type { ContainerCreateOptions } from 'dockerode'
import { listContainers } from '../../engine/calls.ts'
import type { ContainerRun, PodKey, Runtime } from '../../runtime.ts'
import { keyFilter } from '../containers.ts'
import { createOwnAddresses } from './cluster-address.ts'
import { createPresentPlaces, type PresentPlaces } from './current-addresses.ts'
import type { PodDeps } from './deps.ts'
import { createMounts } from './mounts.ts'
import { createProgramImage } from './program-image.ts'
import { createSandboxes, type Sandboxes } from './sandbox.ts'
import { createSecretVariables, type SecretVariables } from './secret-variables.ts'
import { resolveUser } from './user.ts'
import { shareVolume, sharingGroup } from './volume-access.ts'
import { createVolumeContainers } from './volume-containers.ts'
import { createVolumes } from './volumes.ts'

export type Pods = {
  readonly sandboxes: Sandboxes
  /** What the runtime has of them. */
  readonly offers: Pick<Runtime, 'volumes' | 'joinNetworks'>
  readonly updateFiles: NonNullable<Runtime['updateFiles']>
  readonly places: PresentPlaces
  /** Adds what the container mounts and its secret variables. */
  complete(run: ContainerRun, wanted: ContainerCreateOptions): Promise<ContainerCreateOptions>
  /** Gives the secret variables to another command of a running container. */
  readonly share: SecretVariables['share']
  /** Between the making and the start of a container. */
  handOver(run: ContainerRun, containerId: string): Promise<void>
  close(key: PodKey): Promise<void>
}

export const createPods = (parts: PodDeps): Pods => {
  const { engine, owner } = parts
  const image = createProgramImage(engine)
  const containers = createVolumeContainers({ ...parts, image })
  const volumes = createVolumes(parts, containers)
  const mounts = createMounts({ ...parts, volumes, containers })
  const places = createPresentPlaces(owner)
  const addresses = createOwnAddresses(parts)
  const sandboxes = createSandboxes({ ...parts, image, mounts, places, addresses })
  const secrets = createSecretVariables(engine, mounts, containers)
  return {
    sandboxes,
    offers: { volumes: volumes.store, joinNetworks: sandboxes.joinNetworks },
    async updateFiles(key, position, source) {
      for (const { Id } of await listContainers(engine, { label: keyFilter(key) }, false))
        await mounts.update(key, Id, position, source)
    },
    places,
    share: secrets.share,
    async complete(run, requested) {
      const wanted = await resolveUser(engine, run, requested)
      const Mounts = await mounts.provide(run)
      const HostConfig = { ...wanted.HostConfig, ...(Mounts.length === 0 ? {} : { Mounts }) }
      return secrets.hide(run, { ...wanted, HostConfig } as ContainerCreateOptions)
    },
    async handOver(run, containerId) {
      await mounts.handOver(run, containerId)
      for (const mount of run.mounts ?? []) {
        const { source, path } = mount
        const group = sharingGroup(run, mount)
        if (group === null || source.type !== 'volume') continue
        const volume = () => volumes.provide(source.name, source.options)
        await shareVolume({ engine, containers }, { container: containerId, path, volume }, group)
      }
    },
    async close(key) {
      // Their directories are theirs, and copies are made from containers that do not run.
      if (await sandboxes.close(key)) return
      await volumes.close(key)
      await mounts.close(key)
    },
  }
}
