/** The metadata fields that the server sets, regardless of what a client sends. */
import { isSame } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import type { KubernetesObject, Metadata } from '../core/object.ts'

/**
 * Prepares a document for storage: drops status and server output, computes `generation`, and carries over the deletion
 * fields of `before`.
 */
export const withServerFields = (
  { status, ...document }: KubernetesObject,
  before: KubernetesObject | null,
  hasGeneration: boolean,
): KubernetesObject => {
  const { uid, resourceVersion, creationTimestamp, ...sent } = document.metadata
  const { generation, deletionTimestamp, deletionGracePeriodSeconds, ...metadata } = sent
  const old = before?.metadata
  return {
    ...document,
    metadata: {
      ...metadata,
      ...(hasGeneration ? { generation: generationOf(document, before) } : {}),
      ...omitUndefined({
        deletionTimestamp: old?.deletionTimestamp,
        deletionGracePeriodSeconds: old?.deletionGracePeriodSeconds,
      }),
    },
  }
}

const generationOf = (document: KubernetesObject, before: KubernetesObject | null): number => {
  if (before === null) return 1
  const isChanged = !isSame(writtenPartOf(document), writtenPartOf(before))
  return (before.metadata.generation ?? 1) + (isChanged ? 1 : 0)
}

/** The fields whose changes increment `generation`: all except metadata and status. */
const writtenPartOf = ({ metadata, status, ...written }: KubernetesObject): object => written

/** Renders the object as it would look after the write, for the response to a dry run. */
export const withOutputOf = (
  document: KubernetesObject,
  before: KubernetesObject | null,
  fresh: Pick<Metadata, 'uid' | 'creationTimestamp' | 'resourceVersion'>,
): KubernetesObject => {
  const { uid, resourceVersion, creationTimestamp } = before?.metadata ?? fresh
  const output = omitUndefined({ uid, resourceVersion, creationTimestamp })
  const status = omitUndefined({ status: before?.status })
  return { ...document, metadata: { ...document.metadata, ...output }, ...status } as KubernetesObject
}
