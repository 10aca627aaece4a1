/** The file in which kubectl finds its clusters. Puts one cluster into it, and leaves the others and all comments as they are. */
import { chmodSync, mkdirSync, readFileSync, realpathSync, renameSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { type Document, isMap, isSeq, parseDocument, type YAMLSeq } from 'yaml'
import { messageOf } from '../../node/diagnostics/errors.ts'
import { usage } from '../command.ts'

export type KubeContext = {
  /** Also of its cluster and its user. */
  readonly name: string
  /** `https://HOST:PORT` */
  readonly server: string
  /** PEM. */
  readonly authority: string
  readonly token: string
  /** Null: kubectl's own, `default`. */
  readonly namespace: string | null
}

/** As kubectl chooses it: the first file of KUBECONFIG, else the one below the home directory. */
export const kubeconfigPath = (environment: Readonly<Record<string, string | undefined>>): string => {
  const named = environment.KUBECONFIG?.split(delimiter).find(path => path !== '')
  return named ?? join(environment.HOME || homedir(), '.kube', 'config')
}

/** The file with this context in it, in use. Throws E_USAGE for a file that is no kubeconfig. */
export const withContext = (text: string, path: string, context: KubeContext): string => {
  const isEmpty = text.replace(/^\s*#.*$/gm, '').trim() === ''
  const document = parseDocument(isEmpty ? `${text.trimEnd()}\napiVersion: v1\nkind: Config\n` : text)
  const isConfig = isMap(document.contents) && document.errors.length === 0
  if (!isConfig)
    throw usage(`${path} is no kubeconfig`, {
      why: document.errors[0]?.message ?? 'it must be a YAML map',
      try: 'name another file in KUBECONFIG, or print the context instead: tutti kubeconfig --print',
    })
  const { name, server, authority, token, namespace } = context
  const data = Buffer.from(authority).toString('base64')
  put(document, path, 'clusters', { name, cluster: { server, 'certificate-authority-data': data } })
  put(document, path, 'users', { name, user: { token } })
  const where = namespace === null ? {} : { namespace }
  put(document, path, 'contexts', { name, context: { cluster: name, user: name, ...where } })
  document.set('current-context', name)
  return document.toString({ lineWidth: 0 })
}

type Item = { readonly name: string; readonly [field: string]: unknown }

/** In place of the item of the same name. */
const put = (document: Document, path: string, field: string, item: Item): void => {
  // kubectl writes an empty list as null.
  const list = document.get(field, true) as YAMLSeq | null | undefined
  const node = document.createNode(item)
  if (!isSeq(list)) {
    const value = document.get(field)
    if (value !== null && value !== undefined)
      throw usage(`${path} is no kubeconfig`, { why: `${field} must be a list` })
    document.set(field, document.createNode([item]))
    return
  }
  list.flow = false
  const at = list.items.findIndex(other => isMap(other) && other.get('name') === item.name)
  if (at < 0) list.items.push(node)
  else list.items[at] = node
}

export const readKubeconfig = (path: string): string => {
  try {
    return readFileSync(path, 'utf8').replace(/^\uFEFF/, '')
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw usage(`${path} cannot be read`, { why: messageOf(thrown) })
  }
}

/** Either the former file or the new one, for its owner alone. A link stays a link. */
export const writeKubeconfig = (path: string, text: string): void => {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const target = targetOf(path)
  writeFileSync(`${target}.new`, text, { mode: 0o600 })
  chmodSync(`${target}.new`, 0o600)
  renameSync(`${target}.new`, target)
}

const targetOf = (path: string): string => {
  try {
    return realpathSync(path)
  } catch {
    return path
  }
}
