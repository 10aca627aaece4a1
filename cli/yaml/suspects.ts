/**
 * Hints at common causes of an invalid YAML file: it is meant for another tool, or it contains pasted or nearly
 * invisible characters.
 */
import type { Complain } from './documents.ts'

/** The format that the file is expected to have. */
type FileForm = 'workload' | 'compose'

const FORM = 'a workload has name, count and pod.containers'
const OTHER_TOOLS: readonly (readonly [RegExp, string])[] = [
  [/^services:/m, `belongs to a Compose file: ${FORM}`],
  [/^apiVersion: *(?!tutti)[a-z0-9./]+$/m, `belongs to a Kubernetes manifest: ${FORM}`],
]
const SUSPECTS: readonly (readonly [RegExp, string])[] = [
  [/^```/m, 'is a Markdown code fence: remove the line'],
  [/^[ \t]*\/\/ /m, 'is not a comment: YAML comments start with #'],
  [/[\u00a0\u2007\u202f\u3000](?<=(?:^ *|[:-] *).)/m, 'is a non-ASCII space: replace it with a normal space'],
  [/[“”„‘’](?<=[:[,-] *.)/, 'is a typographic quotation mark: type " there'],
]

/** Reports the first match of each pattern. Call it only for a file that is already known to be invalid. */
export const reportSuspects = (text: string, onError: Complain, form: FileForm): void => {
  for (const [pattern, message] of [...(form === 'workload' ? OTHER_TOOLS : []), ...SUSPECTS]) {
    const found = pattern.exec(text)
    if (found !== null) onError(found.index, message)
  }
}
