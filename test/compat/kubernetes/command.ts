/** The type of a kubectl test case, and the intended differences that many cases share. */
import type { Command as AnyCommand, Group as AnyGroup, Difference } from '../command.ts'
import type { CommandResult } from '../records.ts'

/** A command in which `kubectl` defaults to the group's namespace. */
export type Command = AnyCommand & {
  /**
   * A shell condition that is polled until it succeeds, before `line` runs. It waits for the server's asynchronous
   * work.
   */
  readonly until?: string
  /**
   * The expected result, taken from kubectl's documentation, because the record's simulated nodes run no containers.
   */
  readonly expected?: Partial<CommandResult>
}

/** For kinds that are stored but not acted on. */
export const NO_EFFECT: Difference = {
  why: 'a warning says that objects of this kind have no effect yet',
  in: ['stderr'],
}

/** On the real server, an Ingress has no address until a controller assigns one. */
export const INGRESS_ADDRESSES: Difference = {
  why: "every node serves an Ingress, so it has the nodes' addresses from the start",
  in: ['stdout'],
}

/** For invalid values. Errors about names, required fields and immutable fields match the real server's. */
export const OWN_ERROR_MESSAGE: Difference = {
  why: 'an invalid value is rejected in one plain sentence that names its field',
  in: ['stderr'],
}

/** For pods, and therefore for services. */
export const NO_ADDRESS: Difference = {
  why: "the test cluster's engine is outside the cluster network, so its pods have no addresses",
  in: ['code', 'stdout', 'stderr'],
}

/** A group of commands, which run in a namespace with the group's name. */
export type Group = Omit<AnyGroup, 'commands'> & {
  /** Set if the commands change cluster-scoped objects, so that no other group may run concurrently. */
  readonly isAlone?: true
  readonly commands: readonly Command[]
}
