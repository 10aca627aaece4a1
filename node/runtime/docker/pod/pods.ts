/**
 * Manages a pod's resources on an engine other than its containers: the sandbox (pause container), volumes, and
 * in-memory files.
 */

import type { ContainerCreateOptions } from 'dockerode'
import { listContainers } from '../../engine/calls.ts'
import type { ContainerRun, PodKey, Runtime } from '../../runtime.ts'
import { keyFilter } from '../containers.ts'
import { createOwnAddresses } from './cluster-address.ts'
import { type CurrentAddresses, createCurrentAddresses } from './current-addresses.ts'
import type { PodDeps } from './deps.ts'
import { createMounts } from './mounts.ts'
import { createProgramImage } from './program-image.ts'
import { createSandboxes, type Sandboxes } from './sandbox.ts'
import { createSecretVariables, type SecretVariables } from './secret-variables.ts'
import { provideSharedVolume } from './shared-volumes.ts'
import { resolveUser } from './user.ts'
import { shareVolume, sharingGroup } from './volume-access.ts'
import { createVolumeContainers } from './volume-containers.ts'
import { createEngineDirectories } from './volume-directories.ts'
import { createVolumes } from './volumes.ts'

export type Pods = {
  readonly sandboxes: Sandboxes
  /** The methods that the runtime exposes directly. */
  readonly offers: Pick<Runtime, 'volumes' | 'joinNetworks'>
  readonly updateFiles: NonNullable<Runtime['updateFiles']>
  readonly current: CurrentAddresses
  /** Adds the container's mounts and secret environment variables to the create options. */
  complete(run: ContainerRun, options: ContainerCreateOptions): Promise<ContainerCreateOptions>
  /** Passes the secret environment variables to a command that is executed in a running container. */
  readonly share: SecretVariables['share']
  /** Sets the ownership of mounted files and volumes. Called between the creation and the start of a container. */
  handOver(run: ContainerRun, containerId: string): Promise<void>
  close(key: PodKey): Promise<void>
}

export const createPods = (deps: PodDeps): Pods => {
  const { engine, owner } = deps
  const image = createProgramImage(engine)
  const containers = createVolumeContainers({ ...deps, image })
  const volumes = createVolumes(deps, containers)
  const directories = createEngineDirectories(deps, volumes, containers)
  const mounts = createMounts({ ...deps, volumes, containers })
  const current = createCurrentAddresses(owner)
  const addresses = createOwnAddresses(deps)
  const sandboxes = createSandboxes({ ...deps, image, mounts, current, addresses })
  const secrets = createSecretVariables(engine, mounts, containers)
  return {
    sandboxes,
    offers: { volumes: { ...volumes.store, directories }, joinNetworks: sandboxes.joinNetworks },
    async updateFiles(key, position, source) {
      for (const { Id } of await listContainers(engine, { label: keyFilter(key) }, false))
        await mounts.update(key, Id, position, source)
    },
    current,
    share: secrets.share,
    async complete(run, requested) {
      const options = await resolveUser(engine, run, requested)
      const Mounts = await mounts.provide(run)
      const HostConfig = { ...options.HostConfig, ...(Mounts.length === 0 ? {} : { Mounts }) }
      return secrets.hide(run, { ...options, HostConfig } as ContainerCreateOptions)
    },
    async handOver(run, containerId) {
      await mounts.handOver(run, containerId)
      for (const mount of run.mounts ?? []) {
        const { source, path } = mount
        const group = sharingGroup(run, mount)
        if (group === null || source.type !== 'volume' || source.shared?.isUntouched) continue
        const volume = () =>
          source.shared ? provideSharedVolume(deps, source) : volumes.provide(source.name, source.options)
        await shareVolume({ engine, containers }, { container: containerId, path, volume }, group)
      }
    },
    async close(key) {
      // Kept (reusable) containers retain their directories, because files can still be copied from a stopped
      // container.
      if (await sandboxes.close(key)) return
      await volumes.close(key)
      await mounts.close(key)
    },
  }
}
