/**
 * Whether an app or pod with an image gets the network of its node, which takes the permission `host-mounts`. Pure.
 *
 * The mode `host` is Marathon's default, so every document that a client reads has it, and sending such a document back must not weaken the
 * isolation of a workload. Only a client that asks for the mode gets the node's network. The stored document records that in the field
 * `hostNetwork`, which clients neither see nor set.
 */
import type { WorkloadSpec } from '../../../scheduler/index.ts'
import { DocumentReader } from '../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf, mapsOf } from '../../api/manifests/json.ts'
import { networkModeOf } from './apps/ports.ts'

export const withoutHostNetwork = ({ hostNetwork: _, ...document }: JsonMap): JsonMap => document

const hasImage = (document: JsonMap): boolean =>
  Boolean(mapOf(document, 'container', 'docker').image) ||
  mapsOf(document.containers).some(container => mapOf(container, 'image').id)

const modeOf = (document: JsonMap): string => networkModeOf(new DocumentReader(document))

/** `document`: complete. `sent`: the fields that the client has sent. `before`: the present document. */
export const withHostNetwork = (document: JsonMap, sent: JsonMap, before: JsonMap | null): JsonMap => {
  const plain = withoutHostNetwork(document)
  if (!hasImage(plain)) return plain
  const mode = modeOf(plain)
  // Marathon's defaults never have this field, so it is always the client's wish.
  const isNamed = mode === 'host' && /^host$/i.test(String(mapOf(sent, 'container', 'docker').network))
  const isKept = before !== null && hasImage(before) && modeOf(before) === mode
  const isListed = mode === 'host' && mapsOf(sent.networks).length > 0
  return isNamed || (isKept ? before.hostNetwork === true : isListed)
    ? { ...plain, hostNetwork: true }
    : plain
}

/** The warning for a document whose mode is `host`, and whose containers have a network of their own all the same. */
export const warnOfOwnNetwork = (
  document: JsonMap,
  { pod }: WorkloadSpec,
  wayOut: string,
): readonly string[] =>
  hasImage(document) && modeOf(document) === 'host' && !pod.hostNamespaces?.includes('network')
    ? [
        `the default network mode host opens only the declared ports on the node; for the node's own network, ${wayOut}`,
      ]
    : []
