/** The confirmation dialog that precedes every change. It also shows the equivalent CLI command. */
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { WriteResult } from '../../../node/dialects/native/schema/api.ts'
import { isViewer } from '../api/caller.ts'
import { Refusal } from '../api/request.ts'
import { Problem } from './inline.tsx'
import { notify } from './notices.tsx'

export type Change = {
  readonly title: string
  /** Describes the consequences of the change. */
  readonly text: ComponentChildren
  /** The label of the confirm button. */
  readonly verb: string
  /** Returns the equivalent CLI command for the current value of `field`. */
  readonly command: (value: string) => string
  /** An optional numeric input, such as a replica count. */
  readonly field?: { readonly label: string; readonly value: string }
  readonly isDangerous?: boolean
  readonly act: (requestId: string, value: string) => Promise<WriteResult>
}

const pending = signal<Change | null>(null)

const openDialog = (change: Change): void => {
  pending.value = change
}

export const Confirm = () => {
  const change = pending.value
  return change === null ? null : <Dialog key={change.title} change={change} />
}

const Dialog = ({ change }: { readonly change: Change }) => {
  const { title, text, verb, command, field, isDangerous, act } = change
  const dialog = useRef<HTMLDialogElement>(null)
  const [value, setValue] = useState(field?.value ?? '')
  const [problem, setProblem] = useState<Refusal | Error | null>(null)
  const [isBusy, setBusy] = useState(false)
  // Idempotency key. A request without a response may have been applied, so a retry reuses the id unless the input
  // has changed.
  const requestId = useRef(crypto.randomUUID())
  const renewId = (): void => {
    requestId.current = crypto.randomUUID()
  }
  useEffect(() => dialog.current?.showModal(), [])
  // The response may arrive after this dialog was closed and another was opened.
  const isOpen = (): boolean => pending.peek() === change
  const close = (): void => {
    if (isOpen()) pending.value = null
  }
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault()
    setBusy(true)
    try {
      notify((await act(requestId.current, value)).message)
      close()
    } catch (thrown) {
      const failed = thrown as Error
      if (failed instanceof Refusal && failed.isFinal) renewId()
      if (!isOpen()) return notify(`${title}: ${failed.message}`)
      setProblem(failed)
      setBusy(false)
    }
  }
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby="ask-title">
      <form onSubmit={submit}>
        <h2 id="ask-title">{title}</h2>
        <p>{text}</p>
        {field && (
          <label>
            {field.label}
            <input
              type="number"
              min="0"
              required
              value={value}
              onInput={event => {
                setValue(event.currentTarget.value)
                renewId()
              }}
            />
          </label>
        )}
        <p class="command">
          <code>{command(value)}</code>
          <button type="button" class="quiet" onClick={() => navigator.clipboard?.writeText(command(value))}>
            Copy
          </button>
        </p>
        {problem && <Problem problem={problem} />}
        <footer>
          <button type="button" onClick={close}>
            Cancel
          </button>
          <button type="submit" class={isDangerous ? 'danger' : 'main'} disabled={isBusy}>
            {verb}
          </button>
        </footer>
      </form>
    </dialog>
  )
}

/** A button that opens the confirmation dialog for a change. Viewers see none. */
export const ChangeButton = ({ change, children }: { readonly change: Change; readonly children: string }) =>
  isViewer.value ? null : (
    <button type="button" onClick={() => openDialog(change)}>
      {children}
    </button>
  )
