/** Asks before anything changes, and shows the command that does the same. */
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { WriteResult } from '../../../node/dialects/native/schema.ts'
import { Refusal } from '../api/request.ts'
import { say } from './notices.tsx'

export type Change = {
  readonly title: string
  /** What follows from it. */
  readonly text: ComponentChildren
  /** On the button: a verb. */
  readonly verb: string
  /** For the command line. A field in the dialog may change it. */
  readonly command: (value: string) => string
  /** Asks for a number, too. */
  readonly field?: { readonly label: string; readonly value: string }
  readonly isDangerous?: boolean
  readonly act: (requestId: string, value: string) => Promise<WriteResult>
}

const asked = signal<Change | null>(null)

export const ask = (change: Change): void => {
  asked.value = change
}

export const Ask = () => {
  const change = asked.value
  return change === null ? null : <Dialog key={change.title} change={change} />
}

const Dialog = ({ change }: { readonly change: Change }) => {
  const { title, text, verb, command, field, isDangerous, act } = change
  const dialog = useRef<HTMLDialogElement>(null)
  const [value, setValue] = useState(field?.value ?? '')
  const [problem, setProblem] = useState<Refusal | Error | null>(null)
  const [isBusy, setBusy] = useState(false)
  // Without an answer, it may have been applied. So the next try keeps its id, unless it asks for something else.
  const requestId = useRef(crypto.randomUUID())
  const renewId = (): void => {
    requestId.current = crypto.randomUUID()
  }
  useEffect(() => dialog.current?.showModal(), [])
  // Its answer may come when it is closed, and another question is open.
  const isOpen = (): boolean => asked.peek() === change
  const close = (): void => {
    if (isOpen()) asked.value = null
  }
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault()
    setBusy(true)
    try {
      say((await act(requestId.current, value)).message)
      close()
    } catch (thrown) {
      const failed = thrown as Error
      if (failed instanceof Refusal && failed.isFinal) renewId()
      if (!isOpen()) return say(`${title}: ${failed.message}`)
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

/** What went wrong, why, and what to try. */
export const Problem = ({ problem }: { readonly problem: Error }) => (
  <div class="problem" role="alert">
    <strong>{problem.message}</strong>
    {problem instanceof Refusal && problem.why && <p>{problem.why}</p>}
    {problem instanceof Refusal && problem.hint && (
      <p>
        Try: <code>{problem.hint}</code>
      </p>
    )}
  </div>
)

/** Opens the question before a change. */
export const ChangeButton = ({
  change,
  children,
}: {
  readonly change: Change
  readonly children: string
}) => (
  <button type="button" onClick={() => ask(change)}>
    {children}
  </button>
)
