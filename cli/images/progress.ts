/** Converts a container engine's build output into readable progress lines. */
import { bytesAt, numberAt, partsOf } from '../../node/encoding/protobuf.ts'

type Line = {
  readonly id?: string
  /** Output of the classic builder and of Podman. */
  readonly stream?: string
  /**
   * Output of BuildKit, if `id` is `moby.buildkit.trace`: a base64-encoded protobuf `StatusResponse` (moby/buildkit,
   * api/services/control/control.proto).
   */
  readonly aux?: unknown
}

const TRACE = 'moby.buildkit.trace'
/** Prefix of BuildKit's internal steps, such as loading the Dockerfile. They are not shown. */
const INTERNAL_STEP = '[internal] '

/** Decodes the output of one build. */
export class BuildProgress {
  readonly #started = new Set<string>()
  /** The incomplete last output line of each step. */
  readonly #partial = new Map<string, string>()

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
      if (!hasBegun || name.startsWith(INTERNAL_STEP) || this.#started.has(digest)) return []
      this.#started.add(digest)
      return [numberAt(step, 4) === 1 ? `${name} (unchanged)` : name]
    })
    const output = messages(3).flatMap(log => {
      const step = bytesAt(log, 1).toString()
      const lines = `${this.#partial.get(step) ?? ''}${bytesAt(log, 4)}`.split(/\r?\n/)
      this.#partial.set(step, lines.pop() ?? '')
      return lines
    })
    return [...steps, ...output]
  }
}
