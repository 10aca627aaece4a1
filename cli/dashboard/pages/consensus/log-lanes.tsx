/** Draws the latest entries of each voter's Raft log as one lane per voter. */
import type { RaftView } from '../../../../node/dialects/native/schema/api.ts'
import { NodeLink } from '../../parts/inline.tsx'

const ENTRIES_MAX = 30

/** `raft` is null if the voter does not respond. */
export type Voter = { readonly node: string; readonly raft: RaftView | null }

export const LogLanes = ({ voters }: { readonly voters: readonly Voter[] }) => {
  const last = Math.max(1, ...voters.map(({ raft }) => raft?.lastIndex ?? 0))
  const first = Math.max(1, last - ENTRIES_MAX + 1)
  const entries = Array.from({ length: last - first + 1 }, (_, at) => first + at)
  return (
    <section class="card" aria-labelledby="lanes">
      <h2 id="lanes">The log of each voter</h2>
      <div class="lanes">
        <span />
        <span class="scale" aria-hidden="true">
          <span>{first}</span>
          <span>{last}</span>
        </span>
        <span />
        {voters.map(voter => (
          <Lane key={voter.node} voter={voter} entries={entries} last={last} />
        ))}
      </div>
      <p class="legend" aria-hidden="true">
        <i class="committed" /> committed <i class="written" /> written <i /> missing
      </p>
    </section>
  )
}

const Lane = ({
  voter: { node, raft },
  entries,
  last,
}: {
  readonly voter: Voter
  readonly entries: readonly number[]
  readonly last: number
}) => {
  const { lastIndex = 0, commitIndex = 0 } = raft ?? {}
  const behind = last - lastIndex
  const text = raft === null ? 'no response' : behind === 0 ? 'up to date' : `${behind} behind`
  return (
    <>
      <span>
        {raft?.role === 'leader' && '★ '}
        <NodeLink name={node} />
      </span>
      <span class="lane" role="img" aria-label={`entries up to ${lastIndex}, committed up to ${commitIndex}`}>
        {entries.map(index => (
          <i key={index} class={index <= commitIndex ? 'committed' : index <= lastIndex ? 'written' : ''} />
        ))}
      </span>
      <span class="dim">{text}</span>
    </>
  )
}
