/** The errors for sessions (exec, attach, copy and so on) that cannot be opened. */
import { Failure } from '../../diagnostics/errors.ts'
import type { ContainerKey } from '../runtime.ts'
import type { SessionRequest } from '../session.ts'

export const notRunning = ({ pod, podName, container }: ContainerKey): Failure =>
  new Failure('E_NOT_FOUND', `container ${container} of ${podName} is not running`, {
    facts: { pod, container },
  })

/** `isPaused` is the container's current state. It either equals the requested state already, or prevents an exec. */
export const wrongPause = ({ pod, podName, container }: ContainerKey, isPaused: boolean): Failure =>
  new Failure('E_CONFLICT', `container ${container} of ${podName} is ${isPaused ? 'paused' : 'not paused'}`, {
    facts: { pod, container },
  })

/** Whether the request works on an exited container. Its output and files remain until it is removed. */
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
    why: 'it runs as a host process, without a container engine, and can already use the host’s tools',
    try: `tutti exec -it ${podName} sh`,
  })
