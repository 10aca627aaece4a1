/** Resolves the variables and the name of a Compose project. Both are needed before its files can be interpolated. */
import { basename, resolve } from 'node:path'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import { usage } from '../command.ts'
import { readText } from './compose-files.ts'
import { type Found, readDotEnv } from './reader/dot-env.ts'
import { interpolate, type Variables } from './reader/interpolate.ts'
import { projectNameOf } from './reader/project.ts'

export type ProjectSources = {
  readonly projectName: string | null
  /** The values of `--env-file`, which are read instead of `.env`. */
  readonly envFiles: readonly string[]
  readonly environment: Variables
}

/** Merges the env files with the process environment, which takes precedence. */
export const readVariables = (directory: string, { envFiles, environment }: ProjectSources): Variables => {
  const named =
    envFiles.length > 0 ? envFiles : (environment.COMPOSE_ENV_FILES ?? '').split(',').filter(Boolean)
  const isOff = /^(?:1|t|true)$/i.test(environment.COMPOSE_DISABLE_ENV_FILE ?? '')
  const files =
    named.length > 0 ? named.map(file => resolve(file)) : isOff ? [] : [resolve(directory, '.env')]
  let found: Found = {}
  for (const file of files) {
    const text = readText(file)
    if (text === null && named.length > 0)
      throw usage(`${file} cannot be read`, { why: 'there is no such file' })
    try {
      found = readDotEnv(text ?? '', environment, found)
    } catch (thrown) {
      throw new Failure('E_INVALID', `${file} was refused; nothing was changed\n${messageOf(thrown)}`)
    }
  }
  return { ...found, ...environment }
}

/**
 * Precedence: the `-p` flag, COMPOSE_PROJECT_NAME, the `name` in the last file that has one, then the name of the
 * folder.
 */
export const readProjectName = (
  { projectName }: ProjectSources,
  variables: Variables,
  written: readonly (string | null)[],
  directory: string,
): string => {
  const given = projectName ?? variables.COMPOSE_PROJECT_NAME
  const filled = interpolate(written.findLast(name => name !== null) ?? '', variables, () => {})
  return given || (filled.ok && filled.value) || projectNameOf(basename(directory))
}
