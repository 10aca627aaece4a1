/** Sends a message to an actor from outside of the actor system, and waits for the reply. Actors must not use this. */
import type { Clock } from '../async/clock.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { ActorRef } from './actor.ts'

/** Throws E_TIMEOUT. A later reply is ignored. */
export const ask = <Message, Reply>(
  actor: ActorRef<Message>,
  question: (replyTo: ActorRef<Reply>) => Message,
  options: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<Reply> =>
  new Promise((resolve, reject) => {
    const cancel = options.clock.after(options.timeoutMs, () =>
      reject(new Failure('E_TIMEOUT', `${actor.path} did not answer within ${options.timeoutMs} ms`)),
    )
    actor.send(
      question({
        path: `${actor.path}?`,
        send(reply) {
          cancel()
          resolve(reply)
        },
      }),
    )
  })
