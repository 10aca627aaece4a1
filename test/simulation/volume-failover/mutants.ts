/** Bugs in volume failover, each with the checker that must find it. */
import type { Mutant } from '../mutants/mutant.ts'

type FailoverMutant = Omit<Mutant, 'profile' | 'only'> & { readonly checker: string }

export const FAILOVER_MUTANTS: readonly FailoverMutant[] = [
  {
    name: 'no-fencing',
    file: 'scheduler/rules/pods/lease.ts',
    find: 'Math.ceil((stopAfterMs + graceMs) * (1 + DRIFT)) + KILL_MS',
    replace: '0',
    why: 'a copy is promoted while the partitioned pod still writes',
    checker: 'single-writer',
  },
  {
    name: 'half-activated',
    file: 'node/volumes/replication/live-files.ts',
    find: 'await replaceLive(context, volume.name, { label: labelOf(volume.pending) })',
    replace:
      'if (volume === volumes[0]) await replaceLive(context, volume.name, { label: labelOf(volume.pending) })',
    why: 'the volumes of a group are from different instants',
    checker: 'consistent-prefix',
  },
  {
    name: 'any-loss-accepted',
    file: 'scheduler/rules/volumes/groups.ts',
    find: 'Math.min(...losses)',
    replace: 'Infinity',
    why: 'a failover loses more writes than the user allows',
    checker: 'bounded-loss',
  },
  {
    name: 'diverged-files-deleted',
    file: 'node/volumes/replication/live-files.ts',
    find: 'const isWorthKeeping = !isSuperseded &&',
    replace: 'const isWorthKeeping = false &&',
    why: 'the old node deletes the writes that the copy lacked',
    checker: 'nothing-deleted',
  },
]
