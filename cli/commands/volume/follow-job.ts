/** Shows the progress of a backup or restore on stderr. A terminal redraws one line; other outputs get a line per phase. */
import { Failure, failureFrom, messageOf } from '../../../node/diagnostics/errors.ts'
import type {
  VolumeJobLine,
  VolumeProgressLine,
} from '../../../node/dialects/native/schema/volume-backups.ts'
import type { CommandContext } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { bytes } from '../../output/time.ts'

/** The default timeout. Large volumes on slow links take many hours. */
export const JOB_TIMEOUT_MS = 7 * 86_400_000

const CLEAR_LINE = '\r\u001b[K'

const PHASES: Readonly<Record<VolumeProgressLine['phase'], string>> = {
  waiting: 'waiting for other backups or restores',
  before: 'running the before hook',
  capture: 'capturing the files',
  after: 'running the after hook',
  upload: 'uploading',
  search: 'finding the backup',
  download: 'downloading',
  verify: 'verifying',
  activate: 'stopping its pods and activating the files',
}

const formatProgress = ({ volume, phase, doneBytes, totalBytes }: VolumeProgressLine): string => {
  const total = totalBytes === null ? '' : ` of ${bytes(totalBytes)}`
  return escapeLine(
    `${volume}: ${PHASES[phase] ?? phase}${doneBytes === null ? '' : ` ${bytes(doneBytes)}${total}`}`,
  )
}

/** Returns the job's results, or throws its error. `whenCut` says what happens to a job whose stream breaks. */
export const followJob = async <Item>(
  lines: AsyncIterable<VolumeJobLine<Item>>,
  whenCut: (phase: VolumeProgressLine['phase']) => { readonly why: string; readonly try: string },
  { terminal, signal }: CommandContext,
): Promise<readonly Item[]> => {
  let last: VolumeProgressLine | null = null
  let failure: Failure | null = null
  let cause = ''
  try {
    for await (const line of lines) {
      if (line.type === 'done') return line.items
      if (line.type === 'error') {
        failure = failureFrom(line.error)
        break
      }
      if (terminal.isErrorTTY)
        terminal.note(CLEAR_LINE + formatProgress(line).slice(0, (terminal.columns() ?? 80) - 1))
      else if (line.phase !== last?.phase || line.volume !== last.volume)
        terminal.note(`${formatProgress(line)}\n`)
      last = line
    }
  } catch (thrown) {
    if (last === null) throw thrown
    cause = `: ${messageOf(thrown)}`
  } finally {
    if (terminal.isErrorTTY && last !== null) terminal.note(CLEAR_LINE)
  }
  if (failure !== null) throw failure
  const text = whenCut(last?.phase ?? 'waiting')
  if (!signal.aborted)
    throw new Failure('E_UNREACHABLE', { message: `the connection to the node was lost${cause}`, ...text })
  terminal.note(`${text.why}\n`)
  throw signal.reason
}
