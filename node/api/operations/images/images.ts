/** Images: those of all nodes, and what each name means in the whole cluster. */
import { hashText } from '../../../../scheduler/index.ts'
import { imageNamed, keyOfName, type NamedImage, specOfName } from '../../../images/names.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  recordAuditEvent,
  submit,
  together,
  VIEWER,
} from '../operation.ts'
import { mergedImages } from './documents.ts'
import { askEngines, type EngineQuestion, engineNodes, imagesIn } from './engines.ts'
import { checkOwnNames, visibleImages } from './ownership.ts'

type ImageQuery = Pick<EngineQuestion, 'parameters' | 'version' | 'headers'> & {
  /** Another node has passed the question on. */
  readonly isOfThisNode?: boolean
}

type ImageEvent = { readonly action: string; readonly name: string; readonly id: string }

export const imageOperations = (deps: OperationDeps) => {
  const { gateway } = deps
  /** One request may write several names. With the same id, the second write would pass for a repetition of the first. */
  const callFor = (call: Call, what: string): Call => ({
    ...call,
    requestId: `${call.requestId}.${hashText(what, 0)}`,
  })

  return {
    /**
     * Those of all nodes that answer, each once, the newest first. A tenant gets its own. `parameters`: as an engine takes them. Throws E_INVALID when no node has an
     * engine.
     */
    list: operation('list images', VIEWER, async (call, { isOfThisNode, ...asked }: ImageQuery) => {
      const all = engineNodes(deps)
      const nodes = isOfThisNode ? all.filter(({ id }) => id === deps.node.id) : all
      const question = { method: 'GET', path: '/images/json', ...asked }
      const answers = await askEngines(deps, call, question, nodes)
      return visibleImages(call.caller, mergedImages(gateway.state(), answers.map(imagesIn)))
    }),
    /** Each name means this image from now on, on all nodes. */
    name: operation('name images', OPERATOR, async (call, images: readonly NamedImage[]): Promise<void> => {
      const own = callFor(call, images.map(({ name, id }) => `${name} ${id}`).join())
      await together(deps, own, async () => {
        for (const image of images)
          await submit(deps, callFor(own, image.name), {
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
      await together(deps, own, async () => {
        for (const name of names)
          if (imageNamed(gateway.state(), name) !== null)
            await submit(deps, callFor(own, name), {
              type: 'object/Remove',
              key: keyOfName(name),
              checkIndex: null,
            })
      })
    }),
  }
}
