/**
 * Fair sharing by hierarchical, weighted dominant resource fairness (DRF; Ghodsi et al., NSDI 2011). Free resources are
 * allocated one turn at a time, always to the tenant with the lowest dominant share relative to its weight. A turn
 * allocates capacity for one pending pod, or one offer to a Mesos framework. A first pass satisfies guarantees, and a
 * second pass allocates the rest up to each tenant's limit. Pods and offers share one allocator, so that neither
 * starves the other.
 */
import { Allocator, type Claimant } from './allocator.ts'
import type { Share, ShareInput } from './tenant.ts'
import { Turns } from './turns.ts'

/** The number of node checks between two yields, which take about a millisecond. */
const CHECKS_PER_STEP = 5_000
/** The fixed cost of a turn, counted in node checks. */
const CHECKS_PER_TURN = 10

/** Allocates the free resources of the given nodes. Deterministic: equal inputs give equal results. */
export const shareOut = (input: ShareInput): readonly Share[] => {
  const steps = shareSteps(input)
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}

/** `shareOut` as a generator that yields every few milliseconds, so that its caller can do other work in between. */
export function* shareSteps(input: ShareInput): Generator<void, readonly Share[]> {
  const sharing = new Allocator(input)
  yield
  let nextStep = CHECKS_PER_STEP
  for (const isGuaranteed of [true, false]) {
    let claimants = sharing.begin(isGuaranteed)
    while (claimants.length > 0 && !sharing.isOver) {
      const turns = new Turns(claimants, input.total)
      const later: Claimant[] = []
      for (let claimant = turns.next; claimant && !sharing.isOver; claimant = turns.next) {
        const result = sharing.serve(claimant)
        if (result === 'later') later.push(claimant)
        turns.end(result !== 'served')
        sharing.checks += CHECKS_PER_TURN
        if (sharing.checks < nextStep) continue
        nextStep = sharing.checks + CHECKS_PER_STEP
        yield
      }
      claimants = later
    }
  }
  return sharing.shares
}
