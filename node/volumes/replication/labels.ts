/** The labels of the sides (directories beside a volume) that replication uses. */

/** Receives a move. */
export const MOVE_LABEL = 'move'
/** Holds replaced files that are empty, or that a newer complete copy supersedes. */
export const DISCARD_LABEL = 'discard'
/** An empty directory that takes the place of files that are set aside. */
export const BLANK_LABEL = 'blank'

const COPY_PREFIX = 'copy-'
const ASIDE_PREFIX = 'aside-'

export const isCopyLabel = (label: string): boolean => label.startsWith(COPY_PREFIX)
export const isCaptureLabel = (label: string): boolean => label.startsWith('capture')
export const isAsideLabel = (label: string): boolean => label.startsWith(ASIDE_PREFIX)

/** Returns the first label that is free. A standby alternates between `copy-1` and `copy-2`. */
export const chooseCopyLabel = (taken: ReadonlySet<string | undefined>): string => {
  let number = 1
  while (taken.has(`${COPY_PREFIX}${number}`)) number++
  return `${COPY_PREFIX}${number}`
}

/** A copy's id contains its label, so the log alone says which side must stay intact. */
export const buildCopyId = (label: string, asOfMs: number): string => `${label}.${asOfMs}`

export const labelOfCopy = (id: string): string => id.split('.')[0] ?? id

export const timeOfCopy = (id: string): number => Number(id.slice(id.indexOf('.') + 1))

/** Returns a free label such as `aside-20260314T091500Z`. */
export const chooseAsideLabel = (atMs: number, taken: ReadonlySet<string>): string => {
  for (let ms = atMs; ; ms += 1_000) {
    const label = `${ASIDE_PREFIX}${new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')}`
    if (!taken.has(label)) return label
  }
}

/** Returns the time at which the files were set aside, or 0 if the label has none. */
export const parseAsideLabel = (label: string): number =>
  Date.parse(label.replace(/^aside-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z')) || 0
