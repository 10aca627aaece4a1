/** A system under test in the Raft benchmark (Tutti or etcd): three real processes on this machine, with fsync. */

export type Contender = {
  /** Opens `count` persistent client connections, spread over the three nodes. */
  writers(count: number): Promise<Writers>
  /** Waits until all nodes have caught up with the leader, and returns the leader's position. */
  settledLeader(): Promise<number>
  /** Returns the PIDs of the running nodes. */
  pids(): readonly number[]
  /** Kills a node with SIGKILL. */
  kill(position: number): void
  /** Restarts a killed node. */
  revive(position: number): Promise<void>
  /** Sends one write to the node at `position`. Rejects if the write is not accepted. */
  writeOnce(position: number, signal: AbortSignal): Promise<void>
  /** Stops all processes and deletes their files. */
  stop(): Promise<void>
}

export type Writers = {
  /** Resolves when the write is accepted. Each writer has at most one write in flight. */
  write(writer: number, count: number): Promise<void>
  /** Closes the connections. Writes in flight reject. */
  close(): void
}

export const NODES = 3
export const VALUE_BYTES = 256

/** Each write's value differs from the one before. */
export const freshValue = (count: number): string => `${count}-`.padEnd(VALUE_BYTES, 'x')

export const pause = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))
