/** Pulls an image through the engine, and reports progress. */
import type { Readable } from 'node:stream'
import { jsonLines } from '../../engine/calls.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'
import type { RegistryAuth } from '../../images/credentials.ts'

/** The idle timeout of a pull. A pull that makes progress has no time limit. */
export const IDLE_MS_MAX = 60_000
/** Throttled because each progress message is a write to the Raft log. */
const PROGRESS_INTERVAL_MS = 2_000

export type PullOptions = {
  readonly signal: AbortSignal
  /** Receives a message such as `34 of 132 MB`. */
  progress(text: string): void
  readonly auth: RegistryAuth | null
  /** The timeout for the registry's first response. */
  readonly timeoutMs: number
}

/** Throws EngineRefusal with the engine's or the registry's reason, E_RUNTIME_UNAVAILABLE, or the signal's own reason. */
export const pullImage = async (
  engine: Engine,
  image: string,
  { signal, progress, auth, timeoutMs }: PullOptions,
): Promise<void> => {
  const idle = new AbortController()
  const abortSignal = AbortSignal.any([signal, idle.signal])
  let timer = setTimeout(() => idle.abort(), timeoutMs)
  try {
    const stream = await engine.stream({ what: 'pull an image', withinMs: 2 * IDLE_MS_MAX }, deadline =>
      openPull(engine, image, auth, AbortSignal.any([deadline, abortSignal])),
    )
    abortSignal.addEventListener('abort', () => stream.destroy(), { once: true })
    const layers = createPullProgress()
    let reportedAtMs = performance.now()
    for await (const line of jsonLines<PullLine>(stream)) {
      clearTimeout(timer)
      timer = setTimeout(() => idle.abort(), IDLE_MS_MAX)
      const refusal = line.errorDetail?.message ?? line.error
      if (refusal !== undefined) throw new EngineRefusal(500, refusal)
      layers.add(line)
      const nowMs = performance.now()
      if (nowMs - reportedAtMs < PROGRESS_INTERVAL_MS) continue
      reportedAtMs = nowMs
      progress(layers.text())
    }
  } catch (thrown) {
    if (!idle.signal.aborted) throw thrown
  } finally {
    clearTimeout(timer)
  }
  if (idle.signal.aborted) throw new EngineRefusal(504, 'the registry does not respond')
}

/** dockerode accepts these options, although its types omit them. */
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

/** One JSON line of the engine's pull response. */
type PullLine = {
  readonly status?: string
  /** The layer ID. */
  readonly id?: string
  readonly progressDetail?: { readonly current?: number; readonly total?: number }
  readonly errorDetail?: { readonly message?: string }
  /** The error message from engines that predate `errorDetail`. */
  readonly error?: string
}

const MEGABYTE = 1_000_000

/** Sums the downloaded bytes of all layers. Layers that already exist report no size and are not counted. */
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

  /** Formats the progress as `34 of 132 MB`. Returns the engine's status until the first size is known. */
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
