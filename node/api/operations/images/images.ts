/** Image operations: lists the images of all nodes, and maintains the cluster-wide mapping from names to images. */

import { hashText } from '../../../../scheduler/index.ts'
import {
  familiarName,
  idsOfName,
  imageNamed,
  isBuilt,
  keyOfName,
  listImageUses,
  listTombstones,
  type NamedImage,
  specOfName,
  tombstoneKey,
  tombstoneSpec,
} from '../../../images/names.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  recordAuditEvent,
  submit,
  transaction,
  VIEWER,
} from '../operation.ts'
import { mergedImages } from './documents.ts'
import { callEngines, type EngineCall, engineNodes, imagesIn } from './engines.ts'
import { buildInventory } from './inventory.ts'
import { checkOwnNames, visibleImages } from './ownership.ts'

type ImageQuery = Pick<EngineCall, 'parameters' | 'version' | 'headers'> & {
  /** True if another node forwarded the request, so that only this node's engine is queried. */
  readonly isOfThisNode?: boolean
}

type ImageEvent = { readonly action: string; readonly name: string; readonly id: string }

export const imageOperations = (deps: OperationDeps) => {
  const { gateway } = deps
  /**
   * Derives a request id per transaction. With the same id, the log would treat a request's second transaction as a
   * retry of its first.
   */
  const callFor = (call: Call, what: string): Call => ({
    ...call,
    requestId: `${call.requestId}.${hashText(what, 0)}`,
  })

  /**
   * `next` maps the names that change to their new images. Writes a tombstone for each built image that loses its name
   * while a workload version pins it, and removes the tombstones that no version pins any more.
   */
  const updateTombstones = async (
    call: Call,
    next: ReadonlyMap<string, NamedImage | null>,
  ): Promise<void> => {
    const state = gateway.state()
    const unneeded = new Set(listTombstones(state))
    const added = new Set<string>()
    for (const { image, imageDigest: id } of listImageUses(state)) {
      if (id === undefined || !isBuilt(state, image, id)) continue
      const key = tombstoneKey(image, id)
      unneeded.delete(key)
      const named = next.get(familiarName(image))
      if (named === undefined || (named !== null && idsOfName(named).includes(id))) continue
      if (state.objects.has(key) || added.has(key)) continue
      added.add(key)
      await submit(deps, call, { type: 'object/Put', spec: tombstoneSpec(image, id), checkIndex: null })
    }
    for (const key of unneeded) await submit(deps, call, { type: 'object/Remove', key, checkIndex: null })
  }

  return {
    /** Lists the images for `tutti images`. Empty in a cluster without engines. */
    inventory: operation('list images', VIEWER, async call => {
      const query = { method: 'GET', path: '/images/json', parameters: { digests: ['1'] } }
      const responses = engineNodes(deps).length === 0 ? [] : await callEngines(deps, call, query)
      return buildInventory(
        gateway.state(),
        call.caller,
        responses.filter(({ status }) => status === 200),
      )
    }),
    /**
     * Lists the images of all reachable nodes, without duplicates and newest first. A caller bound to a namespace sees
     * only its own. `parameters` are passed to the engines. Throws E_INVALID if no node has an engine.
     */
    list: operation('list images', VIEWER, async (call, { isOfThisNode, ...options }: ImageQuery) => {
      const all = engineNodes(deps)
      const nodes = isOfThisNode ? all.filter(({ id }) => id === deps.node.id) : all
      const query = { method: 'GET', path: '/images/json', ...options }
      const responses = await callEngines(deps, call, query, nodes)
      return visibleImages(call.caller, mergedImages(gateway.state(), responses.map(imagesIn)))
    }),
    /** Points each name at its image, on all nodes. */
    name: operation('name images', OPERATOR, async (call, images: readonly NamedImage[]): Promise<void> => {
      const own = callFor(call, images.map(({ name, id }) => `${name} ${id}`).join())
      await transaction(deps, own, async () => {
        await updateTombstones(own, new Map(images.map(image => [image.name, image])))
        for (const image of images)
          await submit(deps, own, { type: 'object/Put', spec: specOfName(image), checkIndex: null })
      })
    }),
    /** Records a change to an image in an engine, for the audit trail and event streams. */
    record: operation('change images', OPERATOR, (call, { action, name, id }: ImageEvent) =>
      recordAuditEvent(deps, call, { action, target: `image/${name}`, detail: id }),
    ),
    /** Removes image names from the cluster state. Unknown names are ignored. */
    forget: operation('remove names of images', OPERATOR, async (call, names: readonly string[]) => {
      checkOwnNames(call.caller, names)
      const own = callFor(call, names.join())
      await transaction(deps, own, async () => {
        await updateTombstones(own, new Map(names.map(name => [familiarName(name), null])))
        for (const name of names)
          if (imageNamed(gateway.state(), name) !== null)
            await submit(deps, own, { type: 'object/Remove', key: keyOfName(name), checkIndex: null })
      })
    }),
  }
}
