/**
 * Checks that a volume never loses data, even when it moves to another node. Each container appends a line to its
 * volumes when it starts and when it exits.
 */

import type { ContainerRun } from '../../../../node/runtime/runtime.ts'
import { allObjects } from '../../../../scheduler/state/object-table.ts'
import type { Machine } from '../../world/machine.ts'
import type { Check } from '../checker.ts'

export const volumeData: Check = fail => {
  /** The expected content, by volume name. */
  const written = new Map<string, string>()
  let lineCount = 0

  const write = ({ host, id }: Machine, { key, mounts = [] }: ContainerRun): void => {
    const names = mounts.flatMap(({ source }) => (source.type === 'volume' ? [source.name] : []))
    for (const name of new Set(names)) {
      const expected = written.get(name) ?? ''
      const found = textIn(host.volumes.get(name))
      if (found !== expected)
        fail(
          `${key.podName} on ${id} finds ${linesIn(found)} lines in volume ${name}, and ${linesIn(expected)} were written`,
        )
      const next = `${expected}${++lineCount} ${key.podName}\n`
      written.set(name, next)
      host.volumes.set(name, Buffer.from(next))
    }
  }

  return {
    name: 'volume-data',
    begin({ machines, features }) {
      if (!features.hasVolumeMoves) return
      for (const machine of machines)
        machine.host.watchers.add({
          launching: run => write(machine, run),
          ended: ({ run }) => write(machine, run),
        })
    },
    atEnd(world) {
      const objects = world.leader()?.node?.consensus.state().objects
      if (!world.features.hasVolumeMoves || objects === undefined) return
      for (const { spec } of allObjects({ objects }).values()) {
        if (spec.type !== 'volume' || !written.has(spec.name)) continue
        const home = world.machines.find(({ id }) => id === spec.node)
        if (textIn(home?.host.volumes.get(spec.name)) !== written.get(spec.name))
          fail(`volume ${spec.name} on ${spec.node} lacks what was written to it`)
      }
    },
  }
}

/** Decodes a volume's content. A new volume contains only zero bytes. */
const textIn = (bytes: Uint8Array | undefined): string =>
  Buffer.from(bytes ?? [])
    .toString()
    .replaceAll('\0', '')

const linesIn = (text: string): number => text.split('\n').length - 1
