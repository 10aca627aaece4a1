/** Determines how the user invokes the CLI, for hints: `tutti` if it is on the PATH, or else `npx tutti` or a path. */
import { realpathSync } from 'node:fs'
import { delimiter, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * The path of the launcher. The single-file executable unpacks and starts the real CLI, and passes its own path in
 * TUTTI_FILE.
 */
const LAUNCHER = process.env.TUTTI_FILE || fileURLToPath(new URL('./bin.mjs', import.meta.url))
/** npm adds these directories to the PATH of its scripts. The user's shell does not have them. */
const ADDED_BY_NPM = /node_modules\/\.bin\/?$/

/** Null if the working directory has been removed. */
const currentDirectory = (): string | null => {
  try {
    return process.cwd()
  } catch {
    return null
  }
}

/** `path` is the PATH variable; if it is unset, the result is `tutti`. `directory` is the user's working directory. */
export const ownName = (path: string | undefined, directory: string | null = currentDirectory()): string => {
  const folders = path?.split(delimiter).filter(folder => !ADDED_BY_NPM.test(folder))
  if (folders === undefined || folders.some(folder => isLauncher(join(folder, 'tutti')))) return 'tutti'
  if (directory === null) return LAUNCHER
  if (isLauncher(join(directory, 'node_modules', '.bin', 'tutti'))) return 'npx tutti'
  const near = relative(directory, LAUNCHER)
  return near.startsWith('..') ? LAUNCHER : `./${near}`
}

/** Replaces `tutti` with `name` in the command lines that a message contains. */
export const asTyped = (text: string, name: string): string =>
  text.replace(/(?<![\w/.-])tutti(?= [a-z])/g, () => name)

const isLauncher = (file: string): boolean => {
  try {
    return realpathSync(file) === realpathSync(LAUNCHER)
  } catch {
    return false
  }
}
