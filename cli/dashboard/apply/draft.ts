/** What the user has entered on the Apply page. */

export type Draft = {
  readonly text: string
  /** The name of the chosen file. Null for pasted text. */
  readonly fileName: string | null
  /** For Compose: `--project-name`, or empty. */
  readonly project: string
  /** For Compose: the variables to interpolate, in the format of a `.env` file. */
  readonly variables: string
}

const quote = (word: string): string =>
  /^[\w@.:=+/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** Formats the equivalent CLI command. */
export const formatCommand = (file: string, project: string): string =>
  `tutti apply -f ${quote(file)}${project === '' ? '' : ` -p ${quote(project)}`}`
