/** Loads the files that a Compose service references in `env_file` and `label_file`. */
import { type Found, readDotEnv } from './dot-env.ts'
import { readEnvFile } from './env-file.ts'
import type { Variables } from './interpolate.ts'
import { isTree, type Notes, type Path, type Tree, TreeReader } from './values.ts'

type Context = {
  /** Returns a file's content, or null if it does not exist. */
  text(file: string): string | null
  readonly variables: Variables
  readonly notes: Notes
}

/**
 * Returns the service with the contents of its files merged in. Its own `environment` and `labels` take precedence. A
 * variable that `environment` lists without a value, and that the caller's environment does not set, is omitted even if
 * an env file sets it.
 */
export const withFilesOfService = (service: Tree, path: Path, context: Context): Tree => {
  const { env_file, label_file, ...rest } = service
  const own = rest.environment ?? {}
  if (!isTree(own)) return rest
  const set = Object.fromEntries(Object.entries(own).filter(([, value]) => value !== null))
  // For interpolation inside env files, the project's variables take precedence over the service's `environment`.
  const outside = { ...(set as Variables), ...context.variables }
  const variables = { ...readFiles(env_file, [...path, 'env_file'], outside, context), ...own }
  const labels = readFiles(label_file, [...path, 'label_file'], {}, context)
  return {
    ...rest,
    ...(rest.environment === undefined && env_file === undefined
      ? {}
      : {
          environment: Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== null)),
        }),
    ...(label_file === undefined
      ? {}
      : { labels: { ...labels, ...(isTree(rest.labels) ? rest.labels : {}) } }),
  }
}

/** Reads the files in order. A file can interpolate the variables of earlier files. */
const readFiles = (value: unknown, path: Path, outside: Variables, { text, notes }: Context): Found => {
  let found: Found = {}
  for (const [at, file] of [value ?? []].flat().entries()) {
    const reader = new TreeReader(isTree(file) ? file : { path: file }, [...path, at], notes)
    const name = reader.text('path')
    const isRequired = reader.flag('required') !== false
    const format = reader.text('format')
    reader.end()
    if (format !== null && format !== 'raw') reader.refuse('format', `must be raw, got "${format}"`)
    const content = name === null ? null : text(name)
    if (name === null) notes.refuse([...path, at], 'must be the path of a file')
    else if (content === null) {
      if (isRequired) notes.refuse([...path, at], `names ${name}, and there is no such file`)
    } else
      try {
        found =
          format === 'raw'
            ? { ...found, ...readEnvFile(content, outside) }
            : readDotEnv(content, outside, found)
      } catch (thrown) {
        notes.refuse([...path, at], `names ${name}, of which ${(thrown as Error).message}`)
      }
  }
  return found
}
