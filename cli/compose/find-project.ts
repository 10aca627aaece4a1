/** Finds the Compose files of a command without `-f`, in the order of compose-go (`cli/options.go`). */
import { existsSync } from 'node:fs'
import { basename, delimiter, dirname, join, relative, resolve } from 'node:path'
import { usage } from '../command.ts'
import { createComposeFiles, readText } from './compose-files.ts'
import { type ProjectSources, readProjectName, readVariables } from './project-variables.ts'
import type { Variables } from './reader/interpolate.ts'

/** In order of precedence. Any override file can be combined with any Compose file. */
const FILE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
]

export type FoundProject = {
  /** File contents by path. Empty if no Compose file was found. */
  readonly files: ReadonlyMap<string, string>
  /**
   * The environment, plus the variables of `.env` in the working directory. Both take precedence over the project's
   * `.env`.
   */
  readonly environment: Variables
  readonly notes: readonly string[]
}

const findIn = (directory: string, names: readonly string[]): readonly string[] =>
  names.map(name => join(directory, name)).filter(path => existsSync(path))

/**
 * Returns the candidates for the Compose file and for its override file, from the nearest ancestor folder that has a
 * Compose file.
 */
const searchUpwards = (directory: string): readonly (readonly string[])[] => {
  const files = findIn(directory, FILE_NAMES)
  if (files.length > 0) return [files, findIn(directory, OVERRIDE_NAMES)]
  return dirname(directory) === directory ? [] : searchUpwards(dirname(directory))
}

/** Throws E_USAGE when COMPOSE_FILE names a missing file. */
export const findProject = (sources: ProjectSources, directory = process.cwd()): FoundProject => {
  const environment = readVariables(directory, sources)
  const named = (environment.COMPOSE_FILE ?? '')
    .split(environment.COMPOSE_PATH_SEPARATOR || delimiter)
    .filter(path => path !== '')
  const candidates =
    named.length > 0 ? named.map(path => [resolve(directory, path)]) : searchUpwards(directory)
  const show = (paths: readonly string[]): string => paths.map(path => relative(directory, path)).join(', ')
  const paths = candidates.flatMap(list => list.slice(0, 1))
  const ignored = candidates.flatMap(list => list.slice(1))
  const read = (path: string): string => {
    const text = readText(path)
    if (text !== null) return text
    throw usage(`${path} cannot be read`, {
      why: named.length > 0 ? 'COMPOSE_FILE names it, and there is no such file' : 'it is a folder',
    })
  }
  return {
    files: new Map(paths.map(path => [path, read(path)])),
    environment,
    notes: [`using ${show(paths)}${ignored.length > 0 ? `, and not ${show(ignored)}` : ''}`],
  }
}

/**
 * Warns about override files that are not loaded. As in Docker Compose, `-f` disables the search for them, which
 * surprises users.
 */
export const describeOmittedOverrides = (paths: readonly string[]): readonly string[] => {
  const given = new Set(paths.map(path => resolve(path)))
  return paths.flatMap(path => {
    const overrides = FILE_NAMES.includes(basename(path)) ? findIn(dirname(path), OVERRIDE_NAMES) : []
    const [first] = overrides
    if (first === undefined || overrides.some(override => given.has(resolve(override)))) return []
    return [`${first} is ignored, because -f names the files: add -f ${first}, or run without -f`]
  })
}

/**
 * Finds the project name without validating the services. `files` are the values of `-f`. Returns null if there is no
 * Compose file.
 */
export const findProjectName = (
  sources: ProjectSources & { readonly files: readonly string[] },
): string | null => {
  const found = sources.files.length > 0 ? null : findProject(sources)
  const paths = found === null ? sources.files.map(path => resolve(path)) : [...found.files.keys()]
  if (paths[0] === undefined) return null
  const directory = dirname(paths[0])
  const variables = readVariables(directory, { ...sources, environment: (found ?? sources).environment })
  const { nameIn } = createComposeFiles(found?.files ?? new Map(), path => path)
  return readProjectName(sources, variables, paths.map(nameIn), directory)
}
