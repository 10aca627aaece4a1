/** Runs an actor's best-effort async work. A failure is tolerated, because the actor's next check retries the work. */

import { messageOf } from '../diagnostics/errors.ts'
import type { ActorContext } from './actor.ts'

/**
 * Sends `done` to the actor when `work` settles. A rejection is only logged at debug level, with the message `failure`
 * and the fields `facts`.
 */
export const pipeEnd = <Message>(
  ctx: ActorContext<Message>,
  work: Promise<unknown>,
  done: Message,
  failure: string,
  facts: Readonly<Record<string, unknown>> = {},
): void => {
  const failed = (thrown: unknown): Message => {
    ctx.log.debug(failure, { ...facts, reason: messageOf(thrown) })
    return done
  }
  ctx.pipe(work, () => done, failed)
}
