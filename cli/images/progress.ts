/** What an engine tells while it builds, as lines for people. */
import { bytesAt, numberAt, partsOf } from '../../node/encoding/protobuf.ts'

type Line = {
  readonly id?: string
  /** Of the classic builder, and of Podman. */
  readonly stream?: string
  /** Of BuildKit, with the id `moby.buildkit.trace`: base64 of a message `StatusResponse` (moby/buildkit, api/services/control/control.proto). */
  readonly aux?: unknown
}

const TRACE = 'moby.buildkit.trace'
/** Steps that the Dockerfile does not have, such as reading it. */
const OWN_STEP = '[internal] '

/** Reads the lines of one build. */
export class BuildProgress {
  readonly #begun = new Set<string>()
  /** By step: output without its end yet. */
  readonly #open = new Map<string, string>()

  read({ id, stream = '', aux }: Line): readonly string[] {
    const texts = id === TRACE && typeof aux === 'string' ? this.#trace(aux) : stream.split(/\r?\n/)
    return texts.filter(text => text.trim() !== '')
  }

  #trace(base64: string): readonly string[] {
    const parts = partsOf(Buffer.from(base64, 'base64'))
    const messages = (field: number) =>
      parts.flatMap(part =>
        part.field === field && part.value instanceof Buffer ? [partsOf(part.value)] : [],
      )
    const steps = messages(1).flatMap(step => {
      const [digest, name] = [bytesAt(step, 1).toString(), bytesAt(step, 3).toString()]
      const hasBegun = numberAt(step, 4) === 1 || bytesAt(step, 5).length > 0
      if (!hasBegun || name.startsWith(OWN_STEP) || this.#begun.has(digest)) return []
      this.#begun.add(digest)
      return [numberAt(step, 4) === 1 ? `${name} (unchanged)` : name]
    })
    const output = messages(3).flatMap(log => {
      const step = bytesAt(log, 1).toString()
      const lines = `${this.#open.get(step) ?? ''}${bytesAt(log, 4)}`.split(/\r?\n/)
      this.#open.set(step, lines.pop() ?? '')
      return lines
    })
    return [...steps, ...output]
  }
}
