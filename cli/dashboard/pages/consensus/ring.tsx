/** Draws the cluster members in a circle, with lines from the Raft leader to its followers and learners. */
import type { MemberView } from '../../../../node/dialects/native/schema/api.ts'
import { toneOf } from '../../../output/state-tone.ts'

const [SIZE, CENTRE, RADIUS] = [270, 135, 100]
/** With more members than this, the names do not fit and are omitted. */
const NAMED_MAX = 24

export const Ring = ({
  members,
  leader,
}: {
  readonly members: readonly MemberView[]
  readonly leader: string | null
}) => {
  const current = members.filter(({ state }) => state !== 'left')
  const spots = new Map(
    current.map(({ name }, at) => {
      const angle = (at / current.length) * 2 * Math.PI - Math.PI / 2
      return [name, { x: CENTRE + RADIUS * Math.cos(angle), y: CENTRE + RADIUS * Math.sin(angle) }]
    }),
  )
  const from = leader === null ? undefined : spots.get(leader)
  const summary = current.map(({ name, state }) => `${name} is ${state}`).join(', ')
  return (
    <svg
      class="ring card"
      viewBox={`0 0 ${SIZE} ${SIZE}`}
      role="img"
      aria-label={`${leader ?? 'Nobody'} leads. ${summary}`}
    >
      {from &&
        current
          .filter(({ name, vote }) => name !== leader && vote !== 'none')
          .map(({ name, state, vote }) => {
            const to = spots.get(name)
            return (
              to && (
                <line
                  key={name}
                  x1={from.x}
                  y1={from.y}
                  x2={to.x}
                  y2={to.y}
                  class={`${toneOf(state)} ${vote === 'learns' ? 'learner' : ''}`}
                />
              )
            )
          })}
      {current.map(({ name, state, vote }) => {
        const { x, y } = spots.get(name) ?? { x: 0, y: 0 }
        const isVoter = vote === 'counts' || vote === 'missing'
        return (
          <g key={name} class={`${toneOf(state)} ${name === leader ? 'leader' : ''}`}>
            <circle cx={x} cy={y} r={isVoter ? 12 : 8} />
            {current.length <= NAMED_MAX && (
              <text x={x} y={y + (y > CENTRE ? 28 : -19)}>
                {name === leader ? `★ ${name}` : name}
              </text>
            )}
          </g>
        )
      })}
    </svg>
  )
}
