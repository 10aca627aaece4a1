/**
 * Dynamic reservations and persistent volumes: the operations RESERVE, UNRESERVE, CREATE and DESTROY, for frameworks
 * and operators.
 */

import {
  type Node,
  type NodeId,
  type Resources,
  reservedOn,
  type State,
  unusedOn,
  unusedParts,
  volumeKey,
} from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { mapOf } from '../../../api/manifests/json.ts'
import { transaction } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, notFound } from '../../../diagnostics/errors.ts'
import { type Entry, minus, partsOf, plus, totalOf, volumeOf } from '../model/reservations.ts'
import { ENTRIES_KIND, entriesOn, freeDiskOf } from './offered.ts'

const agentOf = ({ nodes }: State, id: string): Node => {
  const node = nodes.get(id as NodeId)
  if (node !== undefined && node.state !== 'left') return node
  throw notFound({ message: `there is no agent ${id}`, try: 'GET_AGENTS' })
}

/** Throws E_CONFLICT if more is requested than is free. */
const checkCapacity = (name: string, requested: number, free: number, node: Node): void => {
  if (requested <= free) return
  throw conflict({
    message: `${node.name} cannot reserve ${requested} ${name}`,
    why: `only ${Math.max(0, free)} are free there`,
    try: 'less, or another agent',
  })
}

const MIB = 1024 ** 2

/**
 * Checks that the entries fit. A framework is limited to `offered`, the unreserved part of its offers. For an operator,
 * `offered` is null and the limit is the node's free capacity.
 */
const checkFree = (
  state: State,
  node: Node,
  { entries, offered }: { readonly entries: readonly Entry[]; readonly offered: Resources | null },
): void => {
  const used = reservedOn(state, node)
  const reserved = unusedOn(state, node.id)
  const free = offered ?? {
    cpuMillis: node.capacity.cpuMillis - used.cpuMillis - reserved.cpuMillis,
    memoryBytes: node.capacity.memoryBytes - used.memoryBytes - reserved.memoryBytes,
  }
  checkCapacity('cpus', totalOf(entries, 'cpus'), free.cpuMillis / 1_000, node)
  checkCapacity('mem', totalOf(entries, 'mem'), free.memoryBytes / MIB, node)
  checkCapacity('disk', totalOf(entries, 'disk'), freeDiskOf(state, node), node)
}

/** Throws E_CONFLICT if running tasks use the resources to be unreserved. */
const checkUnused = (state: State, node: Node, entries: readonly Entry[]): void => {
  const unused = new Map(unusedParts(state, node.id).map(part => [part.role, part]))
  for (const { role, cpuMillis, memoryBytes } of partsOf(entries)) {
    const left = unused.get(role)
    if (left === undefined || (cpuMillis <= left.cpuMillis && memoryBytes <= left.memoryBytes)) continue
    throw conflict({
      message: `tasks of the role ${role} use what is reserved on ${node.name}`,
      try: 'again when they have terminated',
    })
  }
}

/** Returns the reservation operations. `also` adds further writes to the transaction of each change. */
export const reservationChanges = (
  deps: Pick<DialectDeps, 'gateway' | 'operations'>,
  also: (call: ApiRequest) => Promise<void> = async () => undefined,
) => {
  const { gateway, operations } = deps

  /** Replaces the node's reservation entries with optimistic locking. `next` runs again after a conflicting write. */
  const change = (
    request: ApiRequest,
    agent: string,
    next: (state: State, node: Node) => readonly Entry[] | Promise<readonly Entry[]>,
  ): Promise<unknown> =>
    transaction(deps, request, async () => {
      const state = gateway.state()
      const node = agentOf(state, agent)
      const entries = await next(state, node)
      const store = operations.store(ENTRIES_KIND)
      const lock = ENTRIES_KIND.get(state, node.id)?.modifiedIndex ?? 0
      if (entries.length === 0) await store.remove(request, node.id)
      else await store.put(request, { name: node.id, document: entries, lock, reserved: partsOf(entries) })
      await also(request)
    })

  return {
    /** `offered` caps what a framework may reserve. Null allows all of the node's free capacity. */
    reserve: (
      request: ApiRequest,
      agent: string,
      { entries, offered }: { readonly entries: readonly Entry[]; readonly offered: Resources | null },
    ) =>
      change(request, agent, (state, node) => {
        checkFree(state, node, { entries, offered })
        return entries.reduce(plus, entriesOn(state, node.id))
      }),
    unreserve: (request: ApiRequest, agent: string, entries: readonly Entry[]) =>
      change(request, agent, (state, node) => {
        const left = entries.reduce(minus, entriesOn(state, node.id))
        checkUnused(state, node, entries)
        return left
      }),
    /** Backs each persistent volume with a Tutti volume on the agent. */
    createVolumes: (request: ApiRequest, agent: string, volumes: readonly Entry[]) =>
      change(request, agent, async (state, node) => {
        const entries = volumes.reduce(withVolume, entriesOn(state, node.id))
        for (const volume of volumes)
          await operations.volumes.create.run(request, {
            name: volumeOf(node.id, volume),
            on: node.id,
            isShared: false,
          })
        return entries
      }),
    /** Destroys the volumes, including their files. */
    async destroyVolumes(request: ApiRequest, agent: string, volumes: readonly Entry[]) {
      const node = agentOf(gateway.state(), agent)
      volumes.reduce(withoutVolume, entriesOn(gateway.state(), node.id))
      for (const volume of volumes) {
        const name = volumeOf(node.id, volume)
        const own = { ...request, requestId: `${request.requestId}.${name}` }
        // A user may have removed the Tutti volume directly.
        if (gateway.state().objects.has(volumeKey(name)))
          await operations.volumes.remove.run(own, { name, isForced: false })
      }
      await change(request, agent, state => volumes.reduce(withoutVolume, entriesOn(state, node.id)))
    },
  }
}

const isSameVolume = (a: Entry, b: Entry): boolean =>
  a.role === b.role && mapOf(a.disk, 'persistence').id === mapOf(b.disk, 'persistence').id

/** Converts reserved disk into a persistent volume. Throws E_CONFLICT. */
const withVolume = (entries: readonly Entry[], volume: Entry): readonly Entry[] => {
  const { disk: _, ...space } = volume
  if (entries.some(entry => entry.disk !== undefined && isSameVolume(entry, volume)))
    throw conflict({
      message: `the role ${volume.role} has a volume ${mapOf(volume.disk, 'persistence').id} there already`,
      try: 'another id',
    })
  return [...minus(entries, space), volume]
}

/** Converts a persistent volume back into reserved disk. Throws E_CONFLICT. */
const withoutVolume = (entries: readonly Entry[], volume: Entry): readonly Entry[] => {
  const { disk: _, ...space } = volume
  return plus(minus(entries, volume), space)
}
