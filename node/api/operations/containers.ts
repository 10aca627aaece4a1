/**
 * Operations on single containers, for Docker clients. A container is either a workload of its own or a pod of another
 * workload.
 */
import type { PodId } from '../../../scheduler/index.ts'
import { conflict, notFound } from '../../diagnostics/errors.ts'
import type { UntimedCommand } from '../gateway/gateway.ts'
import { isOwn, ownName } from '../requests/access.ts'
import { applyComputed, type ComputedApply } from './apply-workload.ts'
import { checkChange } from './limits/limits.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  submit,
  transaction,
  writeOf,
} from './operation.ts'

type Named = { readonly name: string }
/** The grace period for stopping the containers. Defaults to that of their pod or node. */
type Grace = { readonly graceMs?: number | undefined }
type ImageInput = Named & { readonly from: string | undefined; readonly digest: string }
type PodInput = Grace & {
  readonly pod: PodId
  /** If set, the workload's count is decremented. Otherwise the pod is replaced. */
  readonly scalesDown?: true
}

const graceOf = ({ graceMs }: Grace): { readonly stopGraceMs?: number } =>
  graceMs === undefined ? {} : { stopGraceMs: graceMs }

/** Each operation resolves with the log index of its write. */
export const containerOperations = (deps: OperationDeps) => {
  const named = (call: Call, { name }: Named): string => ownName(name, call.caller)
  const write = (call: Call, intent: UntimedCommand): Promise<number> => submit(deps, call, intent)
  const hasRun = (name: string): boolean => deps.gateway.state().podsByWorkload.has(name)
  return {
    /** Starts the workload with its pinned image, without resolving the image name again. */
    start: operation('start containers', OPERATOR, (call, input: Named) => {
      const name = named(call, input)
      const state = deps.gateway.state()
      checkChange(state, state.workloads.get(name) ?? null, { stopped: false })
      return write(call, { type: 'workload/Restart', name })
    }),
    stop: operation('stop containers', OPERATOR, (call, input: Named & Grace) =>
      write(call, { type: 'workload/Stop', name: named(call, input), ...graceOf(input) }),
    ),
    /** Stops a workload, and removes it once its pods have stopped. It stays visible to clients until then. */
    retire: operation('remove containers', OPERATOR, async (call, input: Named & Grace) => {
      const name = named(call, input)
      const compute: ComputedApply['compute'] = row => {
        if (row === null) throw notFound(`there is no workload ${name}`)
        return { apply: { spec: { ...row.spec, ttlAfterEndMs: 0 }, stopped: true }, dependsOnRow: true }
      }
      const { index } = await transaction(deps, call, async () => {
        await write(call, { type: 'workload/Stop', name, ...graceOf(input) })
        await applyComputed(deps.gateway, { name, lock: null, compute }, writeOf(call))
      })
      return index
    }),
    /**
     * Replaces the image of a container that has never run. `from` is the expected current digest, from which the new
     * image was derived.
     */
    setImage: operation('change containers', OPERATOR, async (call, input: ImageInput) => {
      const name = named(call, input)
      const compute: ComputedApply['compute'] = row => {
        const [main, ...others] = row?.spec.pod.containers ?? []
        if (row === null || main === undefined || main.imageDigest !== input.from || hasRun(name))
          throw conflict({
            message: `container ${name} was modified concurrently`,
            try: 'repeat the command',
          })
        const containers = [{ ...main, imageDigest: input.digest }, ...others]
        const spec = { ...row.spec, pod: { ...row.spec.pod, containers } }
        return { apply: { spec, ...(row.stopped ? { stopped: true } : {}) }, dependsOnRow: true }
      }
      return (await applyComputed(deps.gateway, { name, lock: null, compute }, writeOf(call))).index
    }),
    rename: operation('rename containers', OPERATOR, (call, input: Named & { readonly to: string }) => {
      const to = ownName(input.to, call.caller)
      return write(call, { type: 'workload/Rename', name: named(call, input), to })
    }),
    removePod: operation('remove pods', OPERATOR, (call, { pod, scalesDown, ...grace }: PodInput) => {
      const row = deps.gateway.state().pods.get(pod)
      if (row === undefined || !isOwn(row.workload, call.caller))
        throw notFound({ message: `there is no pod ${pod}`, try: 'tutti ps' })
      const rest = scalesDown === undefined ? {} : { scalesDown }
      return write(call, { type: 'pod/Remove', id: pod, ...rest, ...graceOf(grace) })
    }),
  }
}
