/** Asks an engine to pull an image, and tells how far it is. */
import type { Readable } from 'node:stream'
import { jsonLines } from '../../engine/calls.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'
import type { RegistryAuth } from '../../images/credentials.ts'

/** A pull that says nothing for this long is given up; while it makes progress it may take as long as it needs. */
export const SILENCE_MS_MAX = 60_000
/** Each text is a write to the log. */
const PROGRESS_INTERVAL_MS = 2_000

export type PullOptions = {
  readonly signal: AbortSignal
  /** `34 of 132 MB`. */
  progress(text: string): void
  readonly auth: RegistryAuth | null
  /** How long the registry may take for its first answer. */
  readonly answerMsMax: number
}

/** Throws EngineRefusal with the engine's or the registry's reason, E_RUNTIME_UNAVAILABLE, or the signal's own reason. */
export const pullImage = async (
  engine: Engine,
  image: string,
  { signal, progress, auth, answerMsMax }: PullOptions,
): Promise<void> => {
  const silence = new AbortController()
  const abortSignal = AbortSignal.any([signal, silence.signal])
  let timer = setTimeout(() => silence.abort(), answerMsMax)
  try {
    const stream = await engine.stream({ what: 'pull an image', withinMs: 2 * SILENCE_MS_MAX }, deadline =>
      openPull(engine, image, auth, AbortSignal.any([deadline, abortSignal])),
    )
    abortSignal.addEventListener('abort', () => stream.destroy(), { once: true })
    const layers = createPullProgress()
    let toldAtMs = performance.now()
    for await (const line of jsonLines<PullLine>(stream)) {
      clearTimeout(timer)
      timer = setTimeout(() => silence.abort(), SILENCE_MS_MAX)
      const refusal = line.errorDetail?.message ?? line.error
      if (refusal !== undefined) throw new EngineRefusal(500, refusal)
      layers.add(line)
      const nowMs = performance.now()
      if (nowMs - toldAtMs < PROGRESS_INTERVAL_MS) continue
      toldAtMs = nowMs
      progress(layers.text())
    }
  } catch (thrown) {
    if (!silence.signal.aborted) throw thrown
  } finally {
    clearTimeout(timer)
  }
  if (silence.signal.aborted) throw new EngineRefusal(504, 'the registry does not answer')
}

/** The library's types know no options here, but it takes them. */
const openPull = async (
  engine: Engine,
  image: string,
  auth: RegistryAuth | null,
  abortSignal: AbortSignal,
): Promise<Readable> => {
  const pull = engine.docker.pull as (image: string, options: object) => Promise<NodeJS.ReadableStream>
  const options = auth === null ? { abortSignal } : { abortSignal, authconfig: auth }
  return (await pull.call(engine.docker, image, options)) as Readable
}

/** A line of the engine's answer to a pull. */
type PullLine = {
  readonly status?: string
  /** Of the layer. */
  readonly id?: string
  readonly progressDetail?: { readonly current?: number; readonly total?: number }
  readonly errorDetail?: { readonly message?: string }
  /** The same from engines of before `errorDetail`. */
  readonly error?: string
}

const MEGABYTE = 1_000_000

/** Sums up how much of the layers is there. Layers that were here before have no size, so they don't count. */
export const createPullProgress = () => {
  const layers = new Map<string, { readonly bytes: number; readonly totalBytes: number }>()
  let last = ''

  const add = ({ status = '', id, progressDetail = {} }: PullLine): void => {
    last = status
    if (id === undefined) return
    const { current, total } = progressDetail
    const known = layers.get(id)
    if (/^downloading/i.test(status) && total !== undefined && total > 0)
      layers.set(id, { bytes: Math.min(current ?? 0, total), totalBytes: total })
    else if (known !== undefined && /^(download complete|verifying|extracting|pull complete)/i.test(status))
      layers.set(id, { ...known, bytes: known.totalBytes })
  }

  /** `34 of 132 MB`; before the first size is known, the engine's own words. */
  const text = (): string => {
    const sum = (of: 'bytes' | 'totalBytes') =>
      [...layers.values()].reduce((all, layer) => all + layer[of], 0)
    const [bytes, totalBytes] = [sum('bytes'), sum('totalBytes')]
    if (totalBytes === 0) return last.toLowerCase()
    return bytes >= totalBytes ? 'unpacking' : `${megabytes(bytes)} of ${megabytes(totalBytes)} MB`
  }

  return { add, text }
}

const megabytes = (bytes: number): string => (bytes / MEGABYTE).toFixed(bytes < 10 * MEGABYTE ? 1 : 0)
