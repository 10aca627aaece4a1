/**
 * Chooses what replaces a bind mount of a local path when the service runs on another machine. Most Compose files mount
 * configuration without `:ro`, so heuristics on names and contents distinguish configuration from data. If a guess is
 * wrong, a write fails or a file is missing; no choice discards data silently. Pure.
 */
import { basename } from 'node:path'
import type { LocalContent, LocalFile } from './local-files.ts'

export type BindForm =
  /** A read-only copy of the file or folder. */
  | { readonly type: 'copy' }
  /** A volume, with each local file mounted read-only on top of it. */
  | { readonly type: 'overlay' }
  | { readonly type: 'volume' }
  /** No mount, because the image is built from these files. */
  | { readonly type: 'omitted' }
  | { readonly type: 'refused'; readonly why: string }

export type BindFacts = {
  readonly source: string
  readonly target: string
  readonly content: LocalContent
  readonly isReadOnly: boolean
  /** Whether Docker would create the source if it is missing. */
  readonly mayCreate: boolean
  /**
   * The source's relation to the service's build context. `same`: the source is the context, and the Dockerfile copies
   * all of it. `inside`: the source is elsewhere within the context. Null if it is outside.
   */
  readonly context: 'same' | 'inside' | null
  /** The form of this mount in the deployed version of the service. Null if that form uses no volume. */
  readonly stored: 'volume' | 'overlay' | null
}

/** Each overlay file is a separate mount, and a container may have at most 200 mounts. */
const OVERLAY_FILES_MAX = 50
const PLACEHOLDER = /(?:^|\/)\.(?:gitkeep|keep|gitignore|DS_Store)$/
const FILE_NAME =
  /\.(?:conf|cnf|cfg|ini|ya?ml|json|toml|xml|properties|env|sh|sql|pem|crt|key|txt|html|php|py|js)$|^[A-Z]\w*file$/
const CONFIG_TARGET =
  /^\/(?:etc|usr\/local\/etc|usr\/local\/bin|usr\/share\/nginx|run\/secrets)(?:\/|$)|^\/docker-entrypoint/
const DATA_NAME =
  /data$|(?:^|[._-])(?:db|database|uploads?|storage|media|logs?|cache|backups?|state|tmp|letsencrypt)$/i
const DATA_TARGET = /^\/var\/(?:lib|log)\/[^/]+\/?$/
const DATA_FILE = /\.(?:db|sqlite3?|rdb|aof|wal|log|pid)$|(?:^|\/)(?:PG_VERSION|ibdata1|acme\.json)$/

/** Returns the files of a folder, except placeholders such as `.gitkeep`. */
export const realFilesOf = (content: LocalContent): readonly LocalFile[] =>
  content.type === 'folder' ? content.files.filter(({ name }) => !PLACEHOLDER.test(name)) : []

export const overlayFilesOf = (content: LocalContent): readonly LocalFile[] =>
  realFilesOf(content).filter(({ name }) => !DATA_FILE.test(name))

const isNamedAsData = ({ source, target }: BindFacts): boolean =>
  DATA_NAME.test(basename(source)) || DATA_NAME.test(basename(target)) || DATA_TARGET.test(target)

export const chooseForm = (bind: BindFacts): BindForm => {
  const { source, content, isReadOnly, stored } = bind
  if (content.type === 'file') return { type: 'copy' }
  if (content.type === 'unfit' && !content.isFolder) return { type: 'refused', why: content.why }
  if (content.type === 'missing' && stored === null && (!bind.mayCreate || FILE_NAME.test(basename(source))))
    return { type: 'refused', why: 'there is no such file' }
  if (isReadOnly && content.type !== 'unfit') return { type: 'copy' }
  if (isReadOnly && content.type === 'unfit')
    return bind.context === 'same' ? { type: 'omitted' } : { type: 'refused', why: content.why }
  if (stored === 'volume') return { type: 'volume' }
  if (stored === null) return chooseForNewFolder(bind)
  if (content.type === 'unfit') return { type: 'refused', why: content.why }
  return overlayFilesOf(content).length > OVERLAY_FILES_MAX
    ? { type: 'refused', why: `it is writable and has more than ${OVERLAY_FILES_MAX} files` }
    : { type: 'overlay' }
}

const chooseForNewFolder = (bind: BindFacts): BindForm => {
  const { target, content, context } = bind
  if (context === 'same') return { type: 'omitted' }
  if (content.type === 'unfit') {
    if (isNamedAsData(bind)) return { type: 'volume' }
    // Source code in a volume would hide every later build.
    return context === null ? { type: 'volume' } : { type: 'refused', why: content.why }
  }
  const files = realFilesOf(content)
  if (files.length === 0 || files.some(({ name }) => DATA_FILE.test(name))) return { type: 'volume' }
  if (CONFIG_TARGET.test(target)) return { type: 'copy' }
  if (isNamedAsData(bind)) return { type: 'volume' }
  return context !== null || files.length > OVERLAY_FILES_MAX ? { type: 'copy' } : { type: 'overlay' }
}
