/**
 * Where pods with kept containers are now. The labels of a sandbox tell the address and ports of the first pod that had it, and an engine
 * changes no labels. These files are in memory: after a new start of the machine no pod runs.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import type { ContainerInfo } from 'dockerode'
import { safeName } from '../../host/container-folders.ts'
import { isKept, LABEL } from '../containers.ts'

type Labels = Readonly<Record<string, string>>

export type PresentPlaces = {
  /** The container with the labels that hold now. */
  of(info: ContainerInfo): ContainerInfo
  note(pod: string, labels: Labels): void
  forget(pod: string): void
}

export const createPresentPlaces = (
  owner: { readonly cluster: string; readonly node: string },
  memory = '/dev/shm',
): PresentPlaces => {
  const directory = join(memory, `tutti-${userInfo().uid}`, owner.cluster, owner.node, 'places')
  const fileOf = (pod: string): string => join(directory, safeName(pod))
  const known = new Map<string, Labels>()

  const read = (pod: string): Labels => {
    try {
      return JSON.parse(readFileSync(fileOf(pod), 'utf8'))
    } catch {
      // It is where its labels say.
      return {}
    }
  }

  return {
    of(info) {
      const pod = info.Labels[LABEL.pod]
      if (!isKept(info.Labels) || pod === undefined || !info.Labels[LABEL.address]) return info
      const labels = known.get(pod) ?? read(pod)
      known.set(pod, labels)
      return { ...info, Labels: { ...info.Labels, ...labels } }
    },
    note(pod, labels) {
      known.set(pod, labels)
      mkdirSync(directory, { recursive: true, mode: 0o700 })
      writeFileSync(fileOf(pod), JSON.stringify(labels), { mode: 0o600 })
    },
    forget(pod) {
      known.delete(pod)
      rmSync(fileOf(pod), { force: true })
    },
  }
}
