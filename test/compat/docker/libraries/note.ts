/** Records the results that a script gets from a server, step by step. */

/** Records one step. The value that `act` returns, or the error that it throws, is compared. */
export type Note = (step: string, act: () => Promise<unknown>) => Promise<void>

export type Noted = {
  readonly step: string
  readonly result?: unknown
  /** The HTTP status and the server's error message. */
  readonly error?: { readonly status: number | null; readonly message: string }
}

type Thrown = {
  readonly statusCode?: number
  readonly json?: { readonly message?: string }
  readonly message?: string
}

export const takeNotes = (): { readonly note: Note; readonly notes: readonly Noted[] } => {
  const notes: Noted[] = []
  return {
    notes,
    async note(step, act) {
      try {
        const result = await act()
        // A response without a body.
        const isEmpty = result === undefined || result instanceof Uint8Array
        notes.push({ step, result: isEmpty ? null : JSON.parse(JSON.stringify(result)) })
      } catch (thrown) {
        const { statusCode, json, message } = thrown as Thrown
        notes.push({ step, error: { status: statusCode ?? null, message: json?.message ?? message ?? '' } })
      }
    },
  }
}
