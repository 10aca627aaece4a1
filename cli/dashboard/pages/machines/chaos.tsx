/** The Chaos page: injects temporary faults into nodes, and shows how the cluster reacts. */

import type { NodeView } from '../../../../node/dialects/native/schema/api.ts'
import type { FaultName } from '../../../../node/dialects/native/schema/chaos.ts'
import { breakNode } from '../../api/changes.tsx'
import { ChangeButton } from '../../parts/confirm.tsx'
import { EventTable } from '../../parts/events.tsx'
import { Machines } from './stage.tsx'

const BUTTONS: readonly (readonly [FaultName, string])[] = [
  ['kill', 'Kill'],
  ['pause', 'Pause'],
  ['cut-off', 'Cut off'],
  ['slow', 'Slow down'],
  ['disk-full', 'Fill disk'],
]
const EVENTS_MAX = 12

export const isBreakable = ({ labels }: NodeView): boolean => labels.chaos === 'allowed'

export const Chaos = () => (
  <>
    <header class="bar">
      <h1>Chaos</h1>
      <span>Break a node for a while, and watch what the others do.</span>
    </header>
    <Machines
      actions={node =>
        isBreakable(node) && node.state === 'alive' ? (
          <fieldset class="faults" aria-label={`Break ${node.name}`}>
            {BUTTONS.map(([fault, verb]) => (
              <ChangeButton key={fault} change={breakNode(node.name, fault, verb)}>
                {verb}
              </ChangeButton>
            ))}
          </fieldset>
        ) : null
      }
    />
    <h2>What happens</h2>
    <EventTable max={EVENTS_MAX} empty="Nothing has happened yet." />
  </>
)
