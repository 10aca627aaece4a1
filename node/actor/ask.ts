/**
 * The ask pattern: sends a message to an actor from outside the actor system, and awaits the reply. Actors must not use
 * it.
 */
import type { Clock } from '../async/clock.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { ActorRef } from './actor.ts'

/** Rejects with E_TIMEOUT if no reply arrives in time. A later reply is ignored. */
export const ask = <Message, Reply>(
  actor: ActorRef<Message>,
  buildMessage: (replyTo: ActorRef<Reply>) => Message,
  options: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<Reply> =>
  new Promise((resolve, reject) => {
    const cancel = options.clock.after(options.timeoutMs, () =>
      reject(new Failure('E_TIMEOUT', `${actor.path} did not answer within ${options.timeoutMs} ms`)),
    )
    actor.send(
      buildMessage({
        path: `${actor.path}?`,
        send(reply) {
          cancel()
          resolve(reply)
        },
      }),
    )
  })
