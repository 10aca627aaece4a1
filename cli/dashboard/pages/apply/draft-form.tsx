/** The form of the Apply page. A file can be pasted, chosen, or dropped anywhere on the page. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Draft } from '../../apply/draft.ts'

const EXAMPLE = `name: web
count: 3
pod:
  containers:
    - image: nginx
      ports: [80]`

/** Returns whether a file is being dragged over the page. Without these listeners, the browser would open the file. */
const useFileDrop = (onDrop: (files: readonly File[]) => void): boolean => {
  const [isDragging, setDragging] = useState(false)
  const latest = useRef(onDrop)
  latest.current = onDrop
  useLayoutEffect(() => {
    const listeners = new AbortController()
    const handle = (event: DragEvent): void => {
      if (!event.dataTransfer?.types.includes('Files')) return
      event.preventDefault()
      setDragging(event.type === 'dragover')
      if (event.type === 'drop') latest.current([...event.dataTransfer.files])
    }
    for (const type of ['dragover', 'dragleave', 'drop'] as const)
      addEventListener(type, handle, { signal: listeners.signal })
    return () => listeners.abort()
  }, [])
  return isDragging
}

export const DraftForm = ({
  draft,
  isBusy,
  onEdit,
  onOpen,
  onSubmit,
}: {
  readonly draft: Draft
  readonly isBusy: boolean
  readonly onEdit: (changes: Partial<Draft>) => void
  readonly onOpen: (files: readonly File[]) => unknown
  readonly onSubmit: () => unknown
}) => {
  const chooser = useRef<HTMLInputElement>(null)
  const isDragging = useFileDrop(files => isBusy || onOpen(files))
  // Spell checkers may send text to a server, and these fields can contain passwords.
  const plain = { spellcheck: false, autocomplete: 'off', autocapitalize: 'off', readOnly: isBusy } as const
  return (
    <form
      class={isDragging ? 'dragging' : ''}
      onSubmit={event => {
        event.preventDefault()
        onSubmit()
      }}
    >
      <label>
        <span class="text">
          Workload file or Compose file{draft.fileName !== null && <b> {draft.fileName}</b>}
        </span>
        <textarea
          {...plain}
          rows={18}
          required
          wrap="off"
          placeholder={`# Paste or drop a file here\n${EXAMPLE}`}
          value={draft.text}
          onInput={({ currentTarget: { value } }) =>
            onEdit(value === '' ? { text: '', fileName: null } : { text: value })
          }
        />
      </label>
      <label>
        <span>
          Project <span class="dim">for Compose; default: the name in the file</span>
        </span>
        <input
          {...plain}
          type="text"
          value={draft.project}
          onInput={event => onEdit({ project: event.currentTarget.value.trim() })}
        />
      </label>
      <label>
        <span>
          Variables <span class="dim">for Compose, as in a .env file</span>
        </span>
        <textarea
          {...plain}
          rows={2}
          placeholder="NAME=VALUE"
          value={draft.variables}
          onInput={event => onEdit({ variables: event.currentTarget.value })}
        />
      </label>
      <div class="bar">
        <button type="button" disabled={isBusy} onClick={() => chooser.current?.click()}>
          Choose a file
        </button>
        <input
          ref={chooser}
          type="file"
          hidden
          onChange={({ currentTarget: input }) => {
            if (input.files?.length) onOpen([...input.files])
            // Otherwise choosing the same file again would fire no event.
            input.value = ''
          }}
        />
        <button type="submit" class="main" disabled={isBusy}>
          Show the diff
        </button>
      </div>
    </form>
  )
}
