/**
 * Maps the cause that a node reports for a waiting or unhealthy container to Kubernetes' reasons and messages. Pure.
 */
import type { ContainerStatus, Pod, WaitReason } from '../../../../../../scheduler/index.ts'

type Missing = Extract<WaitReason, { readonly type: 'config' }>

const formatMissing = ({ config, kind, key }: Missing, namespace: string): string => {
  if (key === undefined) return `${kind === 'secret' ? 'secret' : 'configmap'} "${config}" not found`
  return `couldn't find key ${key} in ${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${namespace}/${config}`
}

export const formatCause = (trouble: WaitReason, namespace: string): string =>
  trouble.type === 'config' ? formatMissing(trouble, namespace) : trouble.text

/** Falls back to `refusedFor`, the only cause that nodes of older versions report. */
export const causeOf = ({ trouble, refusedFor }: ContainerStatus, { reason }: Pod): WaitReason | undefined =>
  trouble ?? (refusedFor === undefined ? undefined : { type: refusedFor, text: reason ?? '' })

/** The `state.waiting.reason` of a container. Null if Kubernetes would show an ordinary start. */
export const waitingReasonOf = (
  trouble: WaitReason,
  { failures = 0 }: Pick<Pod, 'failures'>,
): string | null => {
  switch (trouble.type) {
    case 'image-name':
      return 'InvalidImageName'
    case 'image-never':
      return 'ErrImageNeverPull'
    case 'image':
      return failures === 1 ? 'ErrImagePull' : 'ImagePullBackOff'
    case 'config':
      return trouble.isFile ? null : 'CreateContainerConfigError'
    case 'creation':
      return 'CreateContainerError'
    case 'command':
      return 'RunContainerError'
    default:
      return null
  }
}
