/** Why a container does not run or is not well, with the reasons and in the words of Kubernetes. Pure. */
import type { ContainerStatus, Pod, Trouble } from '../../../../../../scheduler/index.ts'

type Missing = Extract<Trouble, { readonly type: 'config' }>

const missingText = ({ config, kind, key }: Missing, namespace: string): string => {
  if (key === undefined) return `${kind === 'secret' ? 'secret' : 'configmap'} "${config}" not found`
  return `couldn't find key ${key} in ${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${namespace}/${config}`
}

export const textOf = (trouble: Trouble, namespace: string): string =>
  trouble.type === 'config' ? missingText(trouble, namespace) : trouble.text

/** A status from a node of an earlier version only says what was refused. */
export const troubleOf = ({ trouble, refusedFor }: ContainerStatus, { reason }: Pod): Trouble | undefined =>
  trouble ?? (refusedFor === undefined ? undefined : { type: refusedFor, text: reason ?? '' })

/** Of a container that waits. Null: it is only on its way. */
export const waitingReasonOf = (trouble: Trouble, { failures = 0 }: Pick<Pod, 'failures'>): string | null => {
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
