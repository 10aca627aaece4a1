/** Fault injection on this node, for chaos testing. It works only on nodes that have opted in. */
import { isEnded, type Pod, type State, slotKey } from '../../../scheduler/index.ts'
import type { Fault } from '../../chaos/fault.ts'
import { Failure, notFound } from '../../diagnostics/errors.ts'
import type { Access } from '../requests/access.ts'
import { requireNode } from '../requests/names.ts'
import { type OperationDeps, operation, recordAuditEvent } from './operation.ts'
import { openSessionFor } from './sessions.ts'

const ACCESS = { role: 'operator', grant: 'chaos', scope: 'cluster' } as const satisfies Access

export type ContainerFault = {
  readonly type: 'kill-container'
  /** The pod's name, such as `web.2`. Null picks any pod on this node. */
  readonly pod: string | null
}

type Injection = { readonly fault: Fault | ContainerFault; readonly forMs: number }

export const chaosOperations = (deps: OperationDeps) => {
  const { chaos = null, gateway, node } = deps

  const killContainer = async (
    call: Parameters<typeof openSessionFor>[1],
    fault: ContainerFault,
  ): Promise<string> => {
    const own = runningPods(gateway.state(), node.id).filter(
      pod => fault.pod === null || slotKey(pod.workload, pod.slot) === fault.pod,
    )
    const [pod] = own
    if (pod === undefined)
      throw notFound({ message: `${node.name} runs no such pod`, try: `tutti ps node/${node.name}` })
    const killed = { type: 'signal', pod: pod.id, container: null, signal: 'KILL' } as const
    const session = await openSessionFor(deps, call, killed)
    for await (const _ of session.frames);
    return slotKey(pod.workload, pod.slot)
  }

  return {
    inflict: operation('inject faults', ACCESS, async (call, { fault, forMs }: Injection) => {
      if (chaos === null) throw notAllowed(node.name)
      recordAuditEvent(deps, call, { action: `chaos ${fault.type}`, target: `node/${node.name}` })
      if (fault.type === 'kill-container') return { what: await killContainer(call, fault) }
      chaos.inflict(withIds(fault, gateway.state()), forMs)
      return { what: node.name }
    }),
  }
}

/** Returns the node's pods that have a running container, oldest first. */
const runningPods = ({ pods }: State, node: string): readonly Pod[] =>
  [...pods.values()].filter(
    pod =>
      pod.node === node && !isEnded(pod.state) && pod.containers.some(({ state }) => state === 'running'),
  )

const withIds = (fault: Fault, state: State): Fault =>
  fault.type === 'cut-off' && fault.from !== null
    ? { ...fault, from: fault.from.map(name => requireNode(state, name).id) }
    : fault

const notAllowed = (name: string): Failure =>
  new Failure('E_FORBIDDEN', {
    message: `fault injection is not allowed on ${name}`,
    why: 'its label chaos is not "allowed"',
    try: 'on a disposable cluster: tutti start --label chaos=allowed',
  })
