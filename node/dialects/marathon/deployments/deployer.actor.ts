/**
 * The deployment controller, active on the leader. Starts the next step of a deployment when its current step has
 * finished, and removes completed deployments.
 */

import { type Command, objectKey, type UntimedCommand } from '../../../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../../../actor/actor.ts'
import { pipeEnd } from '../../../actor/pipe-end.ts'
import type { Consensus } from '../../../consensus/consensus.ts'
import { DEPLOYMENT_KIND } from './kind.ts'
import { planNextStep } from './steps.ts'

export type DeployerDeps = { readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit'> }

export type DeployerMessage =
  | { readonly type: 'deployer/Check' }
  | { readonly type: 'deployer/Written'; readonly key: string }

const CHECK_MS = 500
const SUBMIT_TIMEOUT_MS = 5_000

export const deployerActor = ({ consensus }: DeployerDeps): Behavior<DeployerMessage> => {
  const writing = new Set<string>()

  const write = (key: string, commands: readonly UntimedCommand[], ctx: ActorContext<DeployerMessage>) => {
    writing.add(key)
    const [first] = commands
    const intent = commands.length === 1 ? first : { type: 'group/Apply', commands }
    const work = consensus.submit({ ...intent, atMs: ctx.wallMs() } as Command, {
      timeoutMs: SUBMIT_TIMEOUT_MS,
    })
    pipeEnd(ctx, work, { type: 'deployer/Written', key }, 'not written', { key })
  }

  return {
    start(ctx) {
      ctx.after(CHECK_MS, { type: 'deployer/Check' })
    },
    receive(message, ctx) {
      if (message.type === 'deployer/Written') return void writing.delete(message.key)
      ctx.after(CHECK_MS, { type: 'deployer/Check' })
      if (consensus.status().role !== 'leader') return
      const state = consensus.state()
      for (const row of DEPLOYMENT_KIND.list(state)) {
        const key = objectKey(row.spec)
        if (writing.has(key)) continue
        const commands = planNextStep(state, row)
        if (commands.length > 0) write(key, commands, ctx)
      }
    },
  }
}
