/** The handlers for get, list and watch. */

import { compressed } from '../../../api/http/compression.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler, Params } from '../../../api/requests/route.ts'
import { notAllowed } from '../core/errors.ts'
import type { Kind, KubernetesDeps } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { createYielder } from '../core/yielder.ts'
import { existing, namespaceOfRequest } from './namespace.ts'
import { negotiateForm } from './reading/accept.ts'
import { createWriter, type Writer } from './reading/documents.ts'
import { readList } from './reading/list.ts'
import { createListCache } from './reading/list-cache.ts'
import { parseListOptions } from './reading/options.ts'
import { watchLines } from './reading/watch.ts'

/** A list response that is longer than this is streamed in chunks of this size. */
const CHUNK_CHARACTERS = 1024 * 1024

export const readHandlers = (
  deps: KubernetesDeps,
  kind: Kind,
): { readonly get: Handler; readonly list: Handler } => {
  const { gateway, clock } = deps
  const cache = createListCache()

  const negotiate = (request: ApiRequest) => {
    const form = negotiateForm(request)
    const { includeObject } = request.query
    const writer = createWriter(kind, form, { includeObject, nowMs: () => clock.wallMs() })
    const isWhole = form.shape === 'whole' || includeObject === 'Object' || kind.revealsCells === true
    const reveal = async (object: KubernetesObject): Promise<KubernetesObject> =>
      isWhole ? ((await kind.reveal?.(request, object)) ?? object) : object
    const reply = (body: Reply['body']): Reply => ({
      status: 200,
      headers: { 'content-type': form.contentType },
      body,
    })
    return { writer, reveal, reply }
  }

  const measured = async (request: ApiRequest, namespace: string | null): Promise<Kind> =>
    kind.measure === undefined ? kind : { ...kind, ...(await kind.measure(request, namespace)) }

  const list = async (request: ApiRequest, params: Params): Promise<Reply> => {
    const namespace = namespaceOfRequest(request, kind, params)
    const options = parseListOptions(request, kind)
    const { writer, reveal, reply } = negotiate(request)
    const pace = createYielder(clock)
    const input = { kind, namespace, options, signal: request.signal, pace }
    if (options.isWatch && kind.measure) throw notAllowed(kind)
    if (options.isWatch) return reply(watchLines(deps, { ...input, writer, reveal }))
    const source = await measured(request, namespace)
    const found = await readList(deps, { ...input, kind: source, ...(kind.measure ? {} : { cache }) })
    const next = found.continue
    const metadata = {
      resourceVersion: String(found.index),
      ...(next === null ? {} : { continue: next }),
      ...(next === null || options.hasSelector ? {} : { remainingItemCount: found.remainingCount }),
    }
    async function* items(): AsyncGenerator<unknown> {
      for (const object of found.objects) {
        yield writer.item(kind.reveal === undefined ? object : await reveal(object))
        await pace()
      }
    }
    const chunks = listChunks(writer.list(metadata), items())
    const first = await chunks.next()
    const second = await chunks.next()
    const isShort = second.done === true
    return compressed(request, reply(isShort ? first.value! : chained([first.value!, second.value], chunks)))
  }

  return {
    async get(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const { writer, reveal, reply } = negotiate(request)
      const source = await measured(request, namespace)
      const object = existing(gateway.state(), source, namespace, params.name!)
      return reply(`${JSON.stringify(writer.one(await reveal(object)))}\n`)
    },
    list,
  }
}

async function* listChunks(
  { fields, key }: ReturnType<Writer['list']>,
  items: AsyncIterable<unknown>,
): AsyncGenerator<string, undefined> {
  let text = `${JSON.stringify(fields).slice(0, -1)},"${key}":[`
  let separator = ''
  for await (const item of items) {
    text += `${separator}${JSON.stringify(item)}`
    separator = ','
    if (text.length < CHUNK_CHARACTERS) continue
    yield text
    text = ''
  }
  yield `${text}]}\n`
}

async function* chained(first: readonly string[], rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield* first
  yield* rest
}
