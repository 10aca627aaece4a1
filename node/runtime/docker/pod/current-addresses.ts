/**
 * Tracks the current IP and host ports of pods with kept containers, which successive pods reuse. Labels are immutable,
 * so such a sandbox still has the address and ports of its first pod. The overrides are stored on a tmpfs, because no
 * pod survives a reboot.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import type { ContainerInfo } from 'dockerode'
import { safeName } from '../../host/container-folders.ts'
import { isRetained, LABEL } from '../containers.ts'

type Labels = Readonly<Record<string, string>>

export type CurrentAddresses = {
  /** Returns the container with its address labels overridden by the current values. */
  of(info: ContainerInfo): ContainerInfo
  note(pod: string, labels: Labels): void
  forget(pod: string): void
}

export const createCurrentAddresses = (
  owner: { readonly cluster: string; readonly node: string },
  memory = '/dev/shm',
): CurrentAddresses => {
  const directory = join(memory, `tutti-${userInfo().uid}`, owner.cluster, owner.node, 'places')
  const fileOf = (pod: string): string => join(directory, safeName(pod))
  const known = new Map<string, Labels>()

  const read = (pod: string): Labels => {
    try {
      return JSON.parse(readFileSync(fileOf(pod), 'utf8'))
    } catch {
      // There is no override, so the labels are current.
      return {}
    }
  }

  return {
    of(info) {
      const pod = info.Labels[LABEL.pod]
      if (!isRetained(info.Labels) || pod === undefined || !info.Labels[LABEL.address]) return info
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
