/**
 * Stores local files as configs and secrets. Configs are content-addressed: changed files change the pod template, so a
 * rollback restores the previous files. The name of a secret must not reveal its value, so a secret is updated in
 * place, which also replaces its pods.
 */
import { createHash } from 'node:crypto'
import { emptyDirName } from '../../../node/api/manifests/docker-flags.ts'
import type { ComposeConfig } from '../read-compose.ts'
import { FILE_BYTES_MAX, type LocalFile } from './local-files.ts'

/** Marks the configs and secrets that `apply` removes once no version of a workload uses them. */
export const FILES_LABEL = 'tutti.compose.files'

export type StoredFile = {
  readonly name: string
  /** Name of the config that holds the file, without the namespace. */
  readonly config: string
  readonly key: string
  /** File mode in octal, as in a workload file: `0644`. */
  readonly mode: string
}

const SECRET_NAME =
  /(?:^|\/)(?:\.env(?!\.(?:example|sample))[^/]*|\.?htpasswd|\.netrc|\.pgpass|[^/]*\.(?:key|p12|pfx|jks|keytab))$/i
const SUSPECT_NAME = /secret|passw|credential|token|\.env$/i
const SUSPECT_TEXT =
  /(?:pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|private)[_-]?key)\w{0,30}["']?[ \t]{0,30}[:=]|requirepass|masterauth|identified by|password ['"]|authorization|:\/\/[^\s/:@]{1,100}:[^\s/@]{1,200}@/i

/**
 * Guesses whether a file holds credentials. `likely` means that only its mode, or a word in its name or content,
 * suggests so.
 */
export const classifySecrecy = ({ name, bytes, mode }: LocalFile): 'certain' | 'likely' | null => {
  if (bytes.length === 0) return null
  if (SECRET_NAME.test(name) || bytes.includes('PRIVATE KEY-----')) return 'certain'
  const isPrivate = (mode & 0o004) === 0
  return isPrivate || SUSPECT_NAME.test(name) || SUSPECT_TEXT.test(bytes.toString('latin1')) ? 'likely' : null
}

const sha256 = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex')

/**
 * Derives a volume name from a path: `./data` becomes `data-1a2b3c`. The hash distinguishes `../data` from `./data`.
 */
export const nameForPath = (shown: string): string => `${emptyDirName(shown)}-${sha256(shown).slice(0, 6)}`

/** Splits the files, in order, into chunks that each fit into one API request (next-fit packing). */
const splitIntoChunks = (files: readonly LocalFile[]): readonly (readonly LocalFile[])[] => {
  const parts: LocalFile[][] = []
  let free = -1
  for (const file of files) {
    if (file.bytes.length > free) {
      parts.push([])
      free = FILE_BYTES_MAX
    }
    parts.at(-1)?.push(file)
    free -= file.bytes.length
  }
  return parts
}

/** Packs files into one or more configs. `shown` is the mount's source, relative to the project. */
export const storeFiles = (
  files: readonly LocalFile[],
  {
    project,
    shown,
    isSecret,
  }: { readonly project: string; readonly shown: string; readonly isSecret: boolean },
): { readonly configs: readonly ComposeConfig[]; readonly files: readonly StoredFile[] } => {
  const parts = splitIntoChunks(files).map(part => {
    const data = Object.fromEntries(part.map(({ bytes }, at) => [`f${at}`, bytes.toString('base64')]))
    const identity = isSecret ? [shown, part.map(({ name }) => name)] : data
    const config = `files.${emptyDirName(shown)}.${sha256(identity).slice(0, 16)}`
    return {
      config: { name: `${project}/${config}`, isSecret, data, labels: { [FILES_LABEL]: shown } },
      files: part.map(({ name, mode }, at) => ({
        name,
        config,
        key: `f${at}`,
        mode: `0${mode.toString(8).padStart(3, '0')}`,
      })),
    }
  })
  return { configs: parts.map(({ config }) => config), files: parts.flatMap(({ files }) => files) }
}
