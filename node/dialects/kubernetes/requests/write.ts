/** The handlers for create, update and patch. */

import { randomInt } from 'node:crypto'
import type { Handler } from '../../../api/requests/route.ts'
import { badRequest, conflict } from '../core/errors.ts'
import type { Kind, KubernetesDeps } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { timeOf } from '../core/row-metadata.ts'
import { isApply, readPatch } from '../patches/patch.ts'
import { checkPatched, type ReadDocument, readDocument } from './document.ts'
import { factsOf } from './kind-facts.ts'
import { namespaceOfRequest } from './namespace.ts'
import { parseWriteOptions } from './options.ts'
import { createSave } from './save.ts'

/** The alphabet of `generateName` suffixes. It has no vowels or similar-looking digits, so that no words are formed. */
const LETTERS = 'bcdfghjklmnpqrstvwxz2456789'
const LETTER_COUNT = 5
const LENGTH_MAX = 63
const ATTEMPTS_MAX = 8

const generatedName = (prefix: string, isTaken: (name: string) => boolean): string => {
  const start = prefix.slice(0, LENGTH_MAX - LETTER_COUNT)
  for (let attempt = 1; ; attempt++) {
    const letters = Array.from({ length: LETTER_COUNT }, () => LETTERS[randomInt(LETTERS.length)])
    const name = `${start}${letters.join('')}`
    if (attempt === ATTEMPTS_MAX || !isTaken(name)) return name
  }
}

export const writeHandlers = (
  deps: KubernetesDeps,
  kind: Kind,
  kinds: readonly Kind[],
): { readonly create: Handler; readonly update: Handler; readonly patch: Handler } => {
  const save = createSave(deps, kind, kinds)
  const { isCreatedByUpdate } = factsOf(kind)
  const isTaken = (namespace: string | null, name: string): boolean =>
    kind.get(deps.gateway.state(), namespace ?? '', name) !== null
  return {
    async create(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const options = parseWriteOptions(request, 'CreateOptions')
      const { object, warnings } = await readDocument(request, kind, options.fieldValidation)
      const sent = inNamespace(object, kind, namespace)
      const { name, generateName = '' } = sent.metadata
      const revise = (): ReadDocument => {
        const { uid, resourceVersion, ...metadata } = sent.metadata
        const own = name || (generateName && generatedName(generateName, text => isTaken(namespace, text)))
        return { object: { ...sent, metadata: { ...metadata, name: own } }, warnings }
      }
      const given = name === '' ? null : name
      return save({ request, options, namespace, name: given, mode: 'create', revise })
    },
    async update(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const options = parseWriteOptions(request, 'UpdateOptions')
      const name = params.name!
      const { object, warnings } = await readDocument(request, kind, options.fieldValidation)
      const sent = named(inNamespace(object, kind, namespace), name)
      const mode = isCreatedByUpdate ? 'either' : 'update'
      const revise = (before: KubernetesObject | null): ReadDocument => {
        const [uid = '', current = ''] = [sent.metadata.uid, before?.metadata.uid]
        if (uid === '' || uid === current) return { object: sent, warnings }
        // kube-apiserver's message includes its etcd key. Clients match the message, so it is reproduced here.
        const key = ['/registry', kind.plural, ...(namespace === null ? [] : [namespace]), name].join('/')
        throw conflict(
          kind,
          name,
          `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${uid}, UID in object meta: ${current}`,
        )
      }
      return save({ request, options, namespace, name, mode, revise })
    },
    async patch(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const isWhole = isApply(request)
      const options = parseWriteOptions(request, 'PatchOptions', isWhole)
      const applyTo = await readPatch(request, { kind, options, time: timeOf(deps.clock.wallMs()) })
      const name = params.name!
      const revise = async (before: KubernetesObject | null): Promise<ReadDocument> => {
        // A patch may remove `kind`, which the garbage collector needs in the stored document.
        const patched = { kind: kind.kind, ...applyTo(before) }
        const checked = await checkPatched(patched, kind, options.fieldValidation)
        return { ...checked, object: named(inNamespace(checked.object, kind, namespace), name) }
      }
      const mode = isWhole ? 'either' : 'update'
      return save({ request, options, namespace, name, mode, revise, hasManagers: isWhole })
    },
  }
}

/** Sets the namespace from the path. Throws 400 if the body names another namespace. */
const inNamespace = (
  document: KubernetesObject,
  { isNamespaced }: Kind,
  namespace: string | null,
): KubernetesObject => {
  const { namespace: own = '', ...metadata } = document.metadata
  if (!isNamespaced) return { ...document, metadata }
  if (own !== '' && own !== namespace)
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request')
  return { ...document, metadata: { ...metadata, namespace: namespace! } }
}

/** Throws 400 if the name in the body differs from the name in the path. */
const named = (document: KubernetesObject, name: string): KubernetesObject => {
  const own = document.metadata.name
  if (own === name) return document
  throw badRequest(`the name of the object (${own}) does not match the name on the URL (${name})`)
}
