/** The command history of `tutti shell`: which lines are saved, and where. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'

export const HISTORY_LINES_MAX = 1000

const SECRETS =
  /tutti\d*_[a-z0-9]|--token\b|token=|(?:secret|password|passwd|credential|api_?key|private_?key)\w*=/i

/** Whether a line is saved in the history. False for lines that start with a space or appear to contain a secret. */
export const isSaved = (line: string): boolean => !/^\s/.test(line) && !SECRETS.test(line)

/**
 * Returns the path of the history file, and creates its directory with mode 0700. Returns null if that fails; history
 * is then disabled.
 */
export const historyFile = async (stateDirectory: string): Promise<string | null> => {
  try {
    await mkdir(stateDirectory, { recursive: true, mode: 0o700 })
    return join(stateDirectory, 'history')
  } catch {
    return null
  }
}
