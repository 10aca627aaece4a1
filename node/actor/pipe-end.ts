/** Work of an actor that may fail, because the next check begins it again. */

import { messageOf } from '../diagnostics/errors.ts'
import type { ActorContext } from './actor.ts'

/** Sends `done` when the work has ended. A failure is only noted in the log, as `failure` with these facts. */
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
