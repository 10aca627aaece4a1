/** Images: those of all nodes, and what each name means in the whole cluster. */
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
  /** Another node has passed the question on. */
  readonly isOfThisNode?: boolean
}

type ImageEvent = { readonly action: string; readonly name: string; readonly id: string }

export const imageOperations = (deps: OperationDeps) => {
  const { gateway } = deps
  /** One request may run several transactions. With the same id, the log would take the second for a retry of the first. */
  const callFor = (call: Call, what: string): Call => ({
    ...call,
    requestId: `${call.requestId}.${hashText(what, 0)}`,
  })

  /**
   * `next`: the names that change, with their new images. Writes a tombstone for each built image that loses its name while a version of a
   * workload pins it, and removes the tombstones that none pins any more.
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
      await submit(deps, call, {
        type: 'object/Put',
        spec: tombstoneSpec(image, id),
        checkIndex: null,
      })
    }
    for (const key of unneeded) await submit(deps, call, { type: 'object/Remove', key, checkIndex: null })
  }

  return {
    /** For people. Empty in a cluster without engines. */
    inventory: operation('list images', VIEWER, async call => {
      const question = { method: 'GET', path: '/images/json', parameters: { digests: ['1'] } }
      const answers = engineNodes(deps).length === 0 ? [] : await callEngines(deps, call, question)
      return buildInventory(
        gateway.state(),
        call.caller,
        answers.filter(({ status }) => status === 200),
      )
    }),
    /**
     * Those of all nodes that answer, each once, the newest first. A tenant gets its own. `parameters`: as an engine takes them. Throws E_INVALID when no node has an
     * engine.
     */
    list: operation('list images', VIEWER, async (call, { isOfThisNode, ...asked }: ImageQuery) => {
      const all = engineNodes(deps)
      const nodes = isOfThisNode ? all.filter(({ id }) => id === deps.node.id) : all
      const question = { method: 'GET', path: '/images/json', ...asked }
      const answers = await callEngines(deps, call, question, nodes)
      return visibleImages(call.caller, mergedImages(gateway.state(), answers.map(imagesIn)))
    }),
    /** Each name means this image from now on, on all nodes. */
    name: operation('name images', OPERATOR, async (call, images: readonly NamedImage[]): Promise<void> => {
      const own = callFor(call, images.map(({ name, id }) => `${name} ${id}`).join())
      await transaction(deps, own, async () => {
        await updateTombstones(own, new Map(images.map(image => [image.name, image])))
        for (const image of images)
          await submit(deps, own, {
            type: 'object/Put',
            spec: specOfName(image),
            checkIndex: null,
          })
      })
    }),
    /** What became of an image in an engine, for the audit trail and for those who follow events. */
    record: operation('change images', OPERATOR, (call, { action, name, id }: ImageEvent) =>
      recordAuditEvent(deps, call, { action, target: `image/${name}`, detail: id }),
    ),
    /** Names that nobody has given are left out. */
    forget: operation('remove names of images', OPERATOR, async (call, names: readonly string[]) => {
      checkOwnNames(call.caller, names)
      const own = callFor(call, names.join())
      await transaction(deps, own, async () => {
        await updateTombstones(own, new Map(names.map(name => [familiarName(name), null])))
        for (const name of names)
          if (imageNamed(gateway.state(), name) !== null)
            await submit(deps, own, {
              type: 'object/Remove',
              key: keyOfName(name),
              checkIndex: null,
            })
      })
    }),
  }
}
