/** Runs a scheduling case through the Raft log of three voters. Each voter is a local process that uses fsync. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import type { LogTimings, Order, Peer } from './voter.ts'

const VOTERS = 3
/** The garbage collector's settings of a daemon (`cli/bin.mjs`). They determine the length of its pauses. */
const GC_FLAGS = ['--v8-pool-size=2', '--max-semi-space-size=8', '--heap-growing-percent=50']

export const measureLog = async (name: string): Promise<LogTimings> => {
  const children = Array.from({ length: VOTERS }, (_, number) =>
    fork(new URL('voter.ts', import.meta.url), {
      env: { ...process.env, IS_FIRST: number === 0 ? 'yes' : 'no' },
      execArgv: ['--no-warnings', ...GC_FLAGS],
    }),
  )
  try {
    const peers = await Promise.all(children.map(child => nextMessage<Peer>(child)))
    for (const child of children) child.send({ type: 'meet', peers } satisfies Order)
    const [leader] = children as [ChildProcess]
    const figures = nextMessage<LogTimings>(leader)
    leader.send({ type: 'run', name, voters: peers.map(({ id }) => id) } satisfies Order)
    return await figures
  } finally {
    for (const child of children) child.disconnect()
  }
}

const nextMessage = async <Message>(child: ChildProcess): Promise<Message> => {
  const exited = once(child, 'exit').then(([code]) => {
    throw new Error(`a voter exited with code ${code}`)
  })
  const [message] = await Promise.race([once(child, 'message'), exited])
  return message as Message
}
