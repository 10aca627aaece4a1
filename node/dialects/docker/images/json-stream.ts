/** Docker's progress stream: one JSON object per line, forwarded as it arrives. */

/** The fields of a progress line that are used here. */
export type ProgressLine = {
  readonly stream?: string
  readonly status?: string
  /** The legacy form of `errorDetail`, from older engines. */
  readonly error?: string
  readonly errorDetail?: { readonly message?: string }
  readonly aux?: { readonly ID?: string }
}

/** Longer lines are not progress messages, and are forwarded without being interpreted. */
const LINE_CHARACTERS_MAX = 1_000_000

export const lineOf = (value: ProgressLine): Uint8Array => Buffer.from(`${JSON.stringify(value)}\r\n`)

export const errorLine = (message: string): Uint8Array => lineOf({ errorDetail: { message }, error: message })

/** Calls `see` with each line, and forwards the bytes unchanged. */
export async function* seeLines(
  body: AsyncIterable<Uint8Array>,
  see: (line: ProgressLine) => void,
): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder()
  let partial = ''
  const seeText = (text: string): void => {
    const line = parseLine(text)
    if (line !== null) see(line)
  }
  for await (const bytes of body) {
    const lines = (partial + decoder.decode(bytes, { stream: true })).split('\n')
    partial = (lines.pop() ?? '').slice(0, LINE_CHARACTERS_MAX)
    for (const line of lines) seeText(line)
    yield bytes
  }
  seeText(partial)
}

const parseLine = (text: string): ProgressLine | null => {
  try {
    return JSON.parse(text) as ProgressLine
  } catch {
    return null
  }
}
