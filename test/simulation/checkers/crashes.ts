/** Checks that no actor crashes. A crash is a bug, whatever the network, disks and clocks do. */
import type { Check } from './checker.ts'

export const crashes: Check = fail => ({
  name: 'crashes',
  crashed: (machine, what) => fail(`on ${machine.id}: ${what}`),
})
