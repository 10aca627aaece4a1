/** Answers the calls of other nodes. The transport lets only members through. */
import type { PodId } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { withHeartbeats } from '../async/stream.ts'
import type { Call, Responder } from '../transport/transport.ts'
import { answerForward, type ForwardAnswerDeps, piecesOf } from './answer-forward.ts'
import type { AnswerImage } from './answer-image.ts'
import type { AnswerVolume } from './answer-volume.ts'
import type { ConnectivityReport } from './connectivity-message.ts'
import type { LocalLogs } from './local-logs.ts'
import type { PeerApi } from './peer-api.ts'
import { callOf, type PeerAnswer, type PeerCall } from './peer-message.ts'
import type { StateDigest } from './state-digest.ts'
import type { NodeUse } from './stats-message.ts'

const BEAT_MS = 5_000

export type ResponderDeps = ForwardAnswerDeps & {
  readonly peers: Pick<PeerApi, 'uploads' | 'readUpload'>
  readonly localLogs: LocalLogs
  readonly answerImage: AnswerImage
  stats(): Promise<NodeUse>
  readonly answerVolume: AnswerVolume
  digest(): Promise<StateDigest>
  survey(): Promise<ConnectivityReport>
  readonly clock: Clock
}

type Asker = Pick<Call, 'from' | 'signal'>

/** For `transport.onCall('api', …)`. */
export const createResponder = (deps: ResponderDeps): Responder =>
  async function* ({ from, request, signal }) {
    yield { type: 'open' }
    const asked = callOf(request)
    yield* withHeartbeats(answersTo(deps, asked, { from, signal }), { type: 'beat' }, BEAT_MS, deps.clock)
  }

async function* answersTo(
  deps: ResponderDeps,
  asked: PeerCall,
  { from, signal }: Asker,
): AsyncGenerator<PeerAnswer> {
  switch (asked.type) {
    case 'forward':
      yield* answerForward(deps, asked, { from, signal })
      return
    case 'upload':
      for await (const bytes of deps.peers.uploads.read(from, asked.id, asked.part)) yield* piecesOf(bytes)
      return
    case 'logs': {
      const { container, follow, tail, isPrevious = false, sinceMs = 0 } = asked
      const options = { follow, tail, isPrevious, sinceMs, signal }
      for await (const line of deps.localLogs(asked.pod as PodId, container, options))
        yield { type: 'line', line }
      return
    }
    case 'image':
      yield* deps.answerImage(asked, signal)
      return
    case 'stats':
      yield { type: 'stats', ...(await deps.stats()) }
      return
    case 'volume':
      yield* deps.answerVolume(asked, from, signal)
      return
    case 'clock':
      yield { type: 'time', wallMs: deps.clock.wallMs() }
      return
    case 'digest':
      yield { type: 'digest', ...(await deps.digest()) }
      return
    case 'echo':
      yield { type: 'echo', text: asked.text }
      return
    case 'survey':
      yield { type: 'survey', ...(await deps.survey()) }
  }
}
