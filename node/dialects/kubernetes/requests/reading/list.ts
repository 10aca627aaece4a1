/** Reads a list that is consistent at one log index, whole or in pages (`limit` and `continue`). */
import { badRequest, StatusFailure } from '../../core/errors.ts'
import type { Kind, KubernetesDeps } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import type { Yielder } from '../../core/yielder.ts'
import type { FullList, ListCache } from './list-cache.ts'
import type { ListOptions } from './options.ts'

export type Listed = {
  readonly objects: readonly KubernetesObject[]
  readonly index: number
  /** The continue token for the next page, or null on the last page. */
  readonly continue: string | null
  readonly remainingCount: number
}

export type ListInput = {
  readonly kind: Kind
  /** Null for all namespaces. */
  readonly namespace: string | null
  readonly options: ListOptions
  /** Without a cache, each page renders the whole list again. */
  readonly cache?: ListCache
  readonly signal: AbortSignal
  /** The yielder that all work of the request shares. */
  readonly pace: Yielder
}

/** How long a list waits for this node to reach the requested resourceVersion. */
const NEWER_TIMEOUT_MS = 3_000

/** Throws 400, 410, 504. */
export const readList = async (
  deps: KubernetesDeps,
  { kind, namespace, options, cache, signal, pace }: ListInput,
): Promise<Listed> => {
  const chunk = options.continue === '' ? null : parseContinue(options.continue)
  if (options.index !== null) await waitFor(deps, options.index)
  const index = chunk?.index ?? (options.isExact ? options.index : null)
  const earlier = chunk?.index == null ? undefined : cache?.find(namespace, chunk.index)
  const all = earlier ?? (await objectsAt(deps, { kind, namespace, index, pace, signal }))
  if (all === null) throw chunk === null ? tooOld() : continueExpired(chunk.after)
  const matching: KubernetesObject[] = []
  for (const object of all.objects) {
    if (options.isSelected(object) && (chunk === null || keyOf(object) > chunk.after)) matching.push(object)
    await pace()
  }
  const objects = options.limit === 0 ? matching : matching.slice(0, options.limit)
  const remainingCount = matching.length - objects.length
  if (remainingCount > 0) cache?.add(namespace, all)
  return {
    objects,
    index: all.index,
    continue: remainingCount === 0 ? null : continueAfter(keyOf(objects.at(-1)!), all.index),
    remainingCount,
  }
}

type ListAt = Omit<ListInput, 'options' | 'cache'> & {
  /** The log index to read at, or null for the current state. */
  readonly index: number | null
}

/**
 * Lists the objects at a log index: reads the current objects, then undoes all later changes, including those applied
 * during the read. Returns null if an explicit index is older than the retained changes.
 */
const objectsAt = async (
  { gateway }: Pick<KubernetesDeps, 'gateway'>,
  { kind, namespace, index, pace, signal }: ListAt,
): Promise<FullList | null> => {
  const state = gateway.state()
  const listIndex = index ?? state.index
  const objects = new Map<string, KubernetesObject>()
  for (const object of kind.list(state, namespace)) {
    objects.set(keyOf(object), object)
    await pace()
  }
  if (gateway.state().index > listIndex) {
    const restored = new Set<string>()
    for await (const entry of gateway.entries({ fromIndex: listIndex + 1, follow: false, signal })) {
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
  return { objects: inOrder(objects), index: listIndex }
}

export const isIn = ({ metadata }: KubernetesObject, namespace: string | null): boolean =>
  namespace === null || metadata.namespace === namespace

/** The sort key. As in kube-apiserver, the slash sorts before every character of a name except `-` and `.`. */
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
  const current = gateway.state().index
  if (current >= index) return
  throw new StatusFailure(504, `Timeout: Too large resource version: ${index}, current: ${current}`, {
    details: {
      causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
      retryAfterSeconds: 1,
    },
  })
}

const LATEST = -1

/** A continue token has kube-apiserver's format, because some clients decode it. */
type ContinueToken = { readonly v: string; readonly rv: number; readonly start: string }

/** Encodes a continue token. With a null `index`, the list continues on the current state. */
const continueAfter = (key: string, index: number | null): string => {
  const token: ContinueToken = { v: 'meta.k8s.io/v1', rv: index ?? LATEST, start: `${key}\0` }
  return Buffer.from(JSON.stringify(token)).toString('base64url')
}

const parseContinue = (text: string): { readonly index: number | null; readonly after: string } => {
  const reject = (why: string) => badRequest(`invalid continue token: continue key is not valid${why}`)
  let token: Partial<ContinueToken> | null
  try {
    token = JSON.parse(Buffer.from(text, 'base64url').toString()) as Partial<ContinueToken> | null
  } catch (thrown) {
    throw reject(`: ${(thrown as Error).message}`)
  }
  const { v, rv, start } = token ?? {}
  if (v !== 'meta.k8s.io/v1') throw reject(`: server does not recognize this encoded version ${v}`)
  if (!Number.isSafeInteger(rv) || rv === 0)
    throw reject(': incorrect encoded start resourceVersion (version meta.k8s.io/v1)')
  if (typeof start !== 'string' || start === '')
    throw reject(': encoded start key empty (version meta.k8s.io/v1)')
  return { index: rv === LATEST ? null : rv!, after: start.replace(/\0$/, '') }
}

const tooOld = () => new StatusFailure(410, 'The resourceVersion for the provided list is too old.')

const continueExpired = (after: string) =>
  new StatusFailure(
    410,
    'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.',
    { metadata: { continue: continueAfter(after, null) } },
  )
