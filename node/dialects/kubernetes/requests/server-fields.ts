/** The fields of an object that the server decides, whatever a client sends. */
import { isSame } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import type { KubernetesObject, Metadata } from '../core/object.ts'

/** What is kept of a document: without output, and with what earlier writes have decided. */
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

/** All but metadata and status. */
const writtenPartOf = ({ metadata, status, ...written }: KubernetesObject): object => written

/** As the object would be shown after the write: the answer to a dry run. */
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
