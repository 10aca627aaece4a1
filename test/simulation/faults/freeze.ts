/** Freezes a machine's daemon, as SIGSTOP does. */
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

/** Returns the function that ends the freeze. */
export const freeze = ({ network }: World, machine: Machine): (() => void) => {
  if (machine.program === null || machine.isPaused) return () => undefined
  machine.isPaused = true
  machine.clock.pause()
  network.setFrozen(machine.id, true)
  return () => {
    if (!machine.isPaused) return
    machine.isPaused = false
    machine.clock.resume()
    network.setFrozen(machine.id, false)
  }
}
