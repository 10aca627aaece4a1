/** When a session cannot be opened. */
import { Failure } from '../../diagnostics/errors.ts'
import type { ContainerKey } from '../runtime.ts'
import type { SessionRequest } from '../session.ts'

export const notRunning = ({ pod, podName, container }: ContainerKey): Failure =>
  new Failure('E_NOT_FOUND', `container ${container} of ${podName} is not running`, {
    facts: { pod, container },
  })

/** `isPaused`: as it is now, which is what was asked for, or keeps a command from running. */
export const wrongPause = ({ pod, podName, container }: ContainerKey, isPaused: boolean): Failure =>
  new Failure('E_CONFLICT', `container ${container} of ${podName} is ${isPaused ? 'paused' : 'not paused'}`, {
    facts: { pod, container },
  })

/** Output and files of a container outlive it, until it is removed. */
export const worksAfterEnd = (request: SessionRequest): boolean =>
  request.type === 'attach' ? request.fromStart : request.type === 'archive' || request.type === 'extract'

export const noPort = ({ podName }: ContainerKey, port: number, ports: readonly number[]): Failure =>
  new Failure(
    'E_NOT_FOUND',
    {
      message: `${podName} has no port ${port}`,
      why: ports.length === 0 ? 'it declares none' : `it declares ${ports.join(', ')}`,
    },
    { facts: { port } },
  )

export const noEngine = ({ podName }: ContainerKey): Failure =>
  new Failure('E_INVALID', {
    message: `no container can be started beside ${podName}`,
    why: 'its node runs it as a process of the machine, without a container engine; it has the tools of the machine',
    try: `tutti exec -it ${podName} sh`,
  })
