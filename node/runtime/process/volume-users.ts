/** Finds the running host commands that mount a volume. */
import { realpath } from 'node:fs/promises'
import { listFolders } from '../host/container-folders.ts'
import type { VolumeUser, VolumeUsers } from '../pod-sandbox.ts'
import type { ProcessTrees } from './process-tree.ts'
import { lineageOf, readFound } from './record.ts'

export const findVolumeUsers =
  (directory: string, bootId: string, trees: ProcessTrees): VolumeUsers['list'] =>
  async volumes => {
    const roots = await Promise.all(volumes.map(({ path }) => realpath(path).catch(() => path)))
    const users: VolumeUser[] = []
    for (const folder of await listFolders(directory)) {
      const found = await readFound(folder, bootId)
      if (found?.state.state !== 'running') continue
      const { record, identity, state } = found
      const mounts = (record.places ?? []).filter(({ root }) => roots.includes(root))
      if (mounts.length === 0) continue
      users.push({
        id: state.runtimeId,
        pod: record.key.pod,
        canWrite: state.isPaused !== true && mounts.some(({ readOnly }) => readOnly !== true),
        async listPids() {
          const [members = []] = await trees.members([lineageOf(record, folder, identity)])
          // The supervisor keeps running, so that the command can be stopped.
          return members.map(({ pid }) => pid).filter(pid => pid !== identity?.pid)
        },
        mustStayStopped: async () => (await readFound(folder, bootId))?.state.isPaused === true,
      })
    }
    return users
  }
