/**
 * Parses `include` (Compose Specification): the included files, the base folder of their relative paths, and their
 * variables.
 */
import { dirname, resolve } from 'node:path'
import { type Found, readDotEnv } from './dot-env.ts'
import type { Variables } from './interpolate.ts'
import { isTree, type Notes, TreeReader } from './values.ts'

export type Scope = {
  /** The folder against which relative paths are resolved. */
  readonly directory: string
  readonly variables: Variables
}

export type Included = {
  /** Later files take precedence. */
  readonly files: readonly string[]
  readonly scope: Scope
}

type Texts = {
  /** Returns a file's content, or null if it does not exist. */
  text(file: string): string | null
}

export const readIncludes = (
  include: unknown,
  scope: Scope,
  texts: Texts,
  notes: Notes,
): readonly Included[] => {
  if (include === undefined || include === null) return []
  return (Array.isArray(include) ? include : [include]).flatMap((item: unknown, at) => {
    const reader = new TreeReader(isTree(item) ? item : { path: item }, ['include', at], notes)
    const files = reader.texts('path').map(path => resolve(scope.directory, path))
    const directory = reader.text('project_directory')
    const envFiles = reader.texts('env_file').map(path => resolve(scope.directory, path))
    reader.end()
    const [first] = files
    if (first === undefined) {
      notes.refuse(['include', at], 'must be the path of a compose file')
      return []
    }
    const base = directory === null ? dirname(first) : resolve(scope.directory, directory)
    const isNamed = envFiles.length > 0
    let found: Found = {}
    for (const file of isNamed ? envFiles : [resolve(base, '.env')]) {
      const text = texts.text(file)
      if (text === null && isNamed) reader.refuse('env_file', `names ${file}, and there is no such file`)
      try {
        found = readDotEnv(text ?? '', scope.variables, found)
      } catch (thrown) {
        reader.refuse('env_file', `is ${file}, of which ${(thrown as Error).message}`)
      }
    }
    // The including project's variables take precedence over the env files.
    return [{ files, scope: { directory: base, variables: { ...found, ...scope.variables } } }]
  })
}
