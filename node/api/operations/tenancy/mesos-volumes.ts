/**
 * Protects the persistent volumes of Mesos roles. Released versions store them in the namespace `default`, so access
 * control hides them from callers that are bound to that namespace.
 */
import { DEFAULT_NAMESPACE, namespaceOf, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { checkCaller } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'

/** Matches the names that the Mesos dialect gives to persistent volumes. */
const NAME = /^mesos-[\w-]{0,60}-[0-9a-f]{12}$/

/** `name` includes the namespace. */
export const isVolumeHiddenFrom = ({ namespace }: Caller, name: string): boolean =>
  namespace !== null && NAME.test(name)

/** `action` is a verb for the error message, such as `mount`. Throws E_FORBIDDEN, whether or not the volume exists. */
export const checkMesosVolume = (caller: Caller, action: string, name: string): void => {
  if (NAME.test(name))
    checkCaller(caller, `${action} ${name}, a name that is reserved for the volumes of Mesos roles`, {
      role: 'operator',
      scope: 'cluster',
    })
}

/** Throws E_FORBIDDEN. */
export const checkMesosMounts = (caller: Caller, { name, pod }: WorkloadSpec): void => {
  if (caller.namespace === null || namespaceOf(name) !== DEFAULT_NAMESPACE) return
  for (const { mounts = [] } of pod.containers)
    for (const { source } of mounts) if ('volume' in source) checkMesosVolume(caller, 'mount', source.volume)
}
