/** Progress as engines tell it: one JSON text a line, passed on as it comes. */

/** The fields that are read here. */
export type ProgressLine = {
  readonly stream?: string
  readonly status?: string
  /** The same as `errorDetail` from engines of before that field. */
  readonly error?: string
  readonly errorDetail?: { readonly message?: string }
  readonly aux?: { readonly ID?: string }
}

/** Longer lines have no progress, and are passed on unread. */
const LINE_CHARACTERS_MAX = 1_000_000

export const lineOf = (value: ProgressLine): Uint8Array => Buffer.from(`${JSON.stringify(value)}\r\n`)

export const errorLine = (message: string): Uint8Array => lineOf({ errorDetail: { message }, error: message })

/** Calls `see` with each line. Passes the bytes on as they are. */
export async function* seeLines(
  body: AsyncIterable<Uint8Array>,
  see: (line: ProgressLine) => void,
): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder()
  let open = ''
  const seeText = (text: string): void => {
    const line = parsed(text)
    if (line !== null) see(line)
  }
  for await (const bytes of body) {
    const lines = (open + decoder.decode(bytes, { stream: true })).split('\n')
    open = (lines.pop() ?? '').slice(0, LINE_CHARACTERS_MAX)
    for (const line of lines) seeText(line)
    yield bytes
  }
  seeText(open)
}

const parsed = (text: string): ProgressLine | null => {
  if (text.trim() === '') return null
  try {
    return JSON.parse(text) as ProgressLine
  } catch {
    return null
  }
}
