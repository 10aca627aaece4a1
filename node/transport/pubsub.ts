/**
 * Broadcasts small, rare messages (rumors) with gossipsub. A rumor is signed by its author, relayed by members, and
 * accepted only if the author is a member.
 */
import {
  type GossipSub,
  type GossipSubComponents,
  gossipsub,
  type Message,
  StrictSign,
  TopicValidatorResult,
} from '@libp2p/gossipsub'
import type { Log } from '../diagnostics/log.ts'
import { decode, encode } from '../encoding/codec.ts'
import type { PeerId, Topic } from './transport.ts'

/** A rumor is normally a few hundred bytes. Larger data belongs on a stream. */
export const RUMOR_BYTES_MAX = 64 * 1024
const OUTBOUND_BYTES_MAX = 4 * 1024 * 1024
/** The decay interval of peer scores. It is long because scores are unused, and each run wakes the process. */
const SCORES_MS = 30_000

/** The version of the protocol that all members speak. */
export const GOSSIPSUB = '/meshsub/1.2.0'

const TOPICS: readonly Topic[] = ['rumors']
const wireTopic = (topic: Topic): string => `/tutti/${topic}/1`

/**
 * A cheap message id for deduplication. Each message arrives from several peers, and only the first copy's signature is
 * verified.
 */
const fastMessageId = ({ from, seqno }: { from?: Uint8Array; seqno?: Uint8Array }): string =>
  latin1(from) + latin1(seqno)

const latin1 = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString('latin1')

/**
 * Peer scoring is off, because only members take part. By default it penalizes more than ten peers per address so
 * heavily that twenty nodes on one machine silently lose every subscription.
 */
export const gossipService = (): ((components: GossipSubComponents) => GossipSub) =>
  gossipsub({
    globalSignaturePolicy: StrictSign,
    fastMsgIdFn: fastMessageId,
    scoreParams: { IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0, decayInterval: SCORES_MS },
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    fallbackToFloodsub: false,
    // Flood publishing would send to every connected peer, and a voter of a large cluster is connected to all members.
    floodPublish: false,
    emitSelf: false,
    // IHAVE gossip is off, because a member that misses a message learns its content from SWIM. Heartbeats are slow,
    // because each one wakes the process.
    Dlazy: 0,
    gossipFactor: 0,
    heartbeatInterval: 2_000,
    // The mesh degree is low, because each additional peer delivers one more copy of every message to every member.
    D: 3,
    Dlo: 2,
    Dhi: 5,
    Dout: 1,
    allowedTopics: TOPICS.map(wireTopic),
    maxInboundDataLength: 1024 * 1024,
    maxOutboundBufferSize: OUTBOUND_BYTES_MAX,
    maxInboundStreams: 4,
    maxOutboundStreams: 4,
  })

export type PubsubOptions = {
  readonly isAdmitted: (peer: PeerId) => boolean
  /** Charges a message to the author's rate limit. Returns false if the limit is exceeded. */
  readonly charge: (author: PeerId, topic: Topic, bytes: number) => boolean
  readonly handlers: ReadonlyMap<Topic, (from: PeerId, message: unknown) => void>
  readonly onMalformed: (from: PeerId, reason: string) => void
  readonly log: Log
}

/** Subscribes to all topics, and returns the publish function. The service must already be started. */
export const wirePubsub = (
  service: GossipSub,
  { isAdmitted, charge, handlers, onMalformed, log }: PubsubOptions,
): ((topic: Topic, message: unknown) => void) => {
  const authorOf = (message: Message): PeerId | null =>
    message.type === 'signed' ? message.from.toString() : null

  for (const topic of TOPICS) {
    service.topicValidators.set(wireTopic(topic), (_relay, message) => {
      const author = authorOf(message)
      const bytes = message.data.byteLength
      if (author === null || !isAdmitted(author) || bytes > RUMOR_BYTES_MAX)
        return TopicValidatorResult.Reject
      // `Ignore` rather than `Reject`, so that the relaying peer is not penalized for the author's rate.
      return charge(author, topic, bytes) ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore
    })
    service.subscribe(wireTopic(topic))
  }

  service.addEventListener('message', event => {
    const author = authorOf(event.detail)
    const topic = TOPICS.find(known => wireTopic(known) === event.detail.topic)
    const handler = topic === undefined ? undefined : handlers.get(topic)
    if (author === null || handler === undefined) return
    let message: unknown
    try {
      message = decode(event.detail.data)
    } catch {
      return onMalformed(author, 'a rumor cannot be decoded')
    }
    handler(author, message)
  })

  return (topic, message) => {
    const bytes = encode(message)
    if (bytes.byteLength > RUMOR_BYTES_MAX) {
      log.warn('a rumor is too large and was not published', { topic, bytes: bytes.byteLength })
      return
    }
    service
      .publish(wireTopic(topic), bytes)
      .catch((error: Error) => log.debug('a rumor was not published', { topic, error: error.message }))
  }
}
