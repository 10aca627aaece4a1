/** Lists of objects as they were at one entry of the log, whole or in chunks. */
import type { KubernetesDeps } from '../../core/deps.ts'
import { badRequest, StatusFailure } from '../../core/errors.ts'
import type { Kind } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import type { Yielder } from '../../core/yielder.ts'
import type { KeptList, WholeList } from './list-cache.ts'
import type { ListOptions } from './options.ts'

export type Listed = {
  readonly objects: readonly KubernetesObject[]
  readonly index: number
  /** For the next chunk. Null: this is the last one. */
  readonly continue: string | null
  readonly remainingCount: number
}

export type ListInput = {
  readonly kind: Kind
  /** Null: all. */
  readonly namespace: string | null
  readonly options: ListOptions
  /** Absent: each chunk makes the objects of the whole list. */
  readonly kept?: KeptList
  readonly signal: AbortSignal
  /** One for all the work of a request. */
  readonly pace: Yielder
}

/** How long a list waits for an entry of the log that has not arrived yet. */
const NEWER_TIMEOUT_MS = 3_000

/** Throws 400, 410, 504. */
export const readList = async (
  deps: KubernetesDeps,
  { kind, namespace, options, kept, signal, pace }: ListInput,
): Promise<Listed> => {
  const chunk = options.continue === '' ? null : parseContinue(options.continue)
  if (options.index !== null) await waitFor(deps, options.index)
  const index = chunk?.index ?? (options.isExact ? options.index : null)
  const earlier = chunk?.index == null ? undefined : kept?.find(namespace, chunk.index)
  const all = earlier ?? (await objectsAt(deps, { kind, namespace, index, pace, signal }))
  if (all === null) throw chunk === null ? tooOld() : tooOldToGoOn(chunk.after)
  const wanted: KubernetesObject[] = []
  for (const object of all.objects) {
    if (options.isSelected(object) && (chunk === null || keyOf(object) > chunk.after)) wanted.push(object)
    await pace()
  }
  const objects = options.limit === 0 ? wanted : wanted.slice(0, options.limit)
  const remainingCount = wanted.length - objects.length
  if (remainingCount > 0) kept?.keep(namespace, all)
  return {
    objects,
    index: all.index,
    continue: remainingCount === 0 ? null : continueAfter(keyOf(objects.at(-1)!), all.index),
    remainingCount,
  }
}

type Wanted = Omit<ListInput, 'options' | 'kept'> & {
  /** Null: the present one. */
  readonly index: number | null
}

/** Changes since then are taken back, those during the pauses too. Null: they are no longer kept. */
const objectsAt = async (
  { gateway }: Pick<KubernetesDeps, 'gateway'>,
  { kind, namespace, index, pace, signal }: Wanted,
): Promise<WholeList | null> => {
  const state = gateway.state()
  const wantedIndex = index ?? state.index
  const objects = new Map<string, KubernetesObject>()
  for (const object of kind.list(state, namespace)) {
    objects.set(keyOf(object), object)
    await pace()
  }
  if (gateway.state().index > wantedIndex) {
    const restored = new Set<string>()
    for await (const entry of gateway.entries({ fromIndex: wantedIndex + 1, follow: false, signal })) {
      if ('type' in entry) {
        if (index !== null) return null
        break
      }
      for (const { before, after } of kind.changes(gateway.state(), entry)) {
        const object = before ?? after
        const key = object === null ? '' : keyOf(object)
        if (object === null || restored.has(key) || !isIn(object, namespace)) continue
        restored.add(key)
        if (before === null) objects.delete(key)
        else objects.set(key, before)
      }
    }
  }
  return { objects: inOrder(objects), index: wantedIndex }
}

export const isIn = ({ metadata }: KubernetesObject, namespace: string | null): boolean =>
  namespace === null || metadata.namespace === namespace

/** A slash sorts before all characters of names but `-` and `.`, as in the original server. */
const keyOf = ({ metadata: { namespace, name } }: KubernetesObject): string =>
  namespace === undefined ? name : `${namespace}/${name}`

const inOrder = (objects: ReadonlyMap<string, KubernetesObject>): readonly KubernetesObject[] => {
  const keys = [...objects.keys()]
  if (keys.some((key, position) => position > 0 && key < keys[position - 1]!)) keys.sort()
  return keys.map(key => objects.get(key)!)
}

const waitFor = async ({ gateway, clock }: KubernetesDeps, index: number): Promise<void> => {
  if (gateway.state().index >= index) return
  const { promise, resolve } = Promise.withResolvers<void>()
  const unsubscribe = gateway.subscribe(() => gateway.state().index >= index && resolve())
  const cancel = clock.after(NEWER_TIMEOUT_MS, resolve)
  await promise
  unsubscribe()
  cancel()
  const present = gateway.state().index
  if (present >= index) return
  throw new StatusFailure(504, `Timeout: Too large resource version: ${index}, current: ${present}`, {
    details: {
      causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
      retryAfterSeconds: 1,
    },
  })
}

const PRESENT = -1

/** The form of the original server, because some clients look into it. */
type ContinueToken = { readonly v: string; readonly rv: number; readonly start: string }

/** Null: go on with the present objects. */
const continueAfter = (key: string, index: number | null): string => {
  const token: ContinueToken = { v: 'meta.k8s.io/v1', rv: index ?? PRESENT, start: `${key}\0` }
  return Buffer.from(JSON.stringify(token)).toString('base64url')
}

const parseContinue = (text: string): { readonly index: number | null; readonly after: string } => {
  const refuse = (why: string) => badRequest(`invalid continue token: continue key is not valid${why}`)
  let token: Partial<ContinueToken> | null
  try {
    token = JSON.parse(Buffer.from(text, 'base64url').toString()) as Partial<ContinueToken> | null
  } catch (thrown) {
    throw refuse(`: ${(thrown as Error).message}`)
  }
  const { v, rv, start } = token ?? {}
  if (v !== 'meta.k8s.io/v1') throw refuse(`: server does not recognize this encoded version ${v}`)
  if (!Number.isSafeInteger(rv) || rv === 0)
    throw refuse(': incorrect encoded start resourceVersion (version meta.k8s.io/v1)')
  if (typeof start !== 'string' || start === '')
    throw refuse(': encoded start key empty (version meta.k8s.io/v1)')
  return { index: rv === PRESENT ? null : rv!, after: start.replace(/\0$/, '') }
}

const tooOld = () => new StatusFailure(410, 'The resourceVersion for the provided list is too old.')

const tooOldToGoOn = (after: string) =>
  new StatusFailure(
    410,
    'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.',
    { metadata: { continue: continueAfter(after, null) } },
  )
