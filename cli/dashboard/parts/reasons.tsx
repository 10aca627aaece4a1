/**
 * Shows the scheduler's decisions, like `tutti explain`: where pods were placed, and why other nodes were ruled out.
 */
import type { ExplainView } from '../../../node/dialects/native/schema/api.ts'
import { Moment, NodeLink, Problem } from './inline.tsx'
import { useList } from './polling.ts'
import { Table } from './table.tsx'

const REFRESH_MS = 3_000

export const Reasons = ({ target }: { readonly target: string }) => {
  const { items, problem } = useList<ExplainView>(`explain/${encodeURIComponent(target)}`, {}, REFRESH_MS)
  if (problem !== null) return <Problem problem={problem} />
  const [explanation] = items ?? []
  if (explanation === undefined) return <p class="empty">…</p>
  return (
    <div class="reasons">
      {explanation.sentences.map(sentence => (
        <p key={sentence}>{sentence}</p>
      ))}
      {explanation.decisions.map((decision, at) => (
        <details key={decision.podId} open={at === 0}>
          <summary>
            {decision.pod} went to {decision.node} at <Moment at={decision.at} />: {decision.cause}
          </summary>
          <Table
            caption={`Nodes for ${decision.pod}`}
            rows={decision.candidates}
            keyOf={({ name }) => name}
            empty="No node was compared."
            columns={[
              { title: 'Node', cell: ({ name }) => <NodeLink name={name} /> },
              { title: 'Score', cell: ({ score }) => score?.toFixed(2) ?? '', isNumber: true },
              {
                title: 'Why',
                cell: ({ refusal, parts }) =>
                  refusal === null
                    ? Object.entries(parts)
                        .map(([part, share]) => `${part} ${share.toFixed(2)}`)
                        .join(', ')
                    : refusal,
              },
            ]}
          />
        </details>
      ))}
    </div>
  )
}
