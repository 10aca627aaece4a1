/** A container's mounts as `docker ps` and `docker inspect` show them. Pure. */
import { type Mount, volumeNameOf } from '../../../../scheduler/index.ts'
import { PROPAGATION_NAMES } from '../../../api/manifests/docker-flags.ts'
import { withEngineSocket } from '../../../api/manifests/engine-socket.ts'
import type { Container } from '../model/containers.ts'

export const mountPointsOf = ({ spec, pod }: Container) =>
  withEngineSocket(spec?.mounts ?? []).map(mount => mountPointOf(mount, pod))

/** `Source` is the host path. It is empty for a volume, whose path only the engine knows. */
const mountPointOf = (mount: Mount, { workload, slot }: Container['pod']) => {
  const { path: Destination, source, readOnly = false, propagation } = mount
  const [Mode, RW] = [readOnly ? 'ro' : '', !readOnly]
  if ('volume' in source) {
    const Name = volumeNameOf(workload, slot, source)
    return { Type: 'volume', Name, Source: '', Destination, Driver: 'local', Mode, RW, Propagation: '' }
  }
  if ('hostPath' in source) {
    const Propagation = propagation === undefined ? 'rprivate' : PROPAGATION_NAMES[propagation]
    return { Type: 'bind', Source: source.hostPath, Destination, Mode, RW, Propagation }
  }
  // Configs are also in-memory files, so they appear as tmpfs.
  return { Type: 'tmpfs', Source: '', Destination, Mode, RW, Propagation: '' }
}
