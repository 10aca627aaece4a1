/**
 * Decides whether an app or pod with an image uses the host network, which requires the permission `host-mounts`. Pure.
 *
 * The mode `host` is Marathon's default, so every document that a client reads has it. Sending such a document back
 * must not weaken a workload's isolation, so only a client that explicitly requests the mode gets the host network. The
 * stored document records the decision in the field `hostNetwork`, which clients can neither see nor set.
 */
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { networkModeOf } from './ports.ts'

export const withoutHostNetwork = ({ hostNetwork: _, ...document }: JsonMap): JsonMap => document

const hasImage = (document: JsonMap): boolean =>
  Boolean(mapOf(document, 'container', 'docker').image) ||
  mapsOf(document.containers).some(container => mapOf(container, 'image').id)

const modeOf = (document: JsonMap): string => networkModeOf(new DocumentReader(document))

/**
 * `document` is the complete new document, `sent` has the fields that the client sent, and `before` is the stored
 * document.
 */
export const withHostNetwork = (document: JsonMap, sent: JsonMap, before: JsonMap | null): JsonMap => {
  const plain = withoutHostNetwork(document)
  if (!hasImage(plain)) return plain
  const mode = modeOf(plain)
  // Marathon's defaults never include `docker.network`, so it is always an explicit request.
  const isExplicit = mode === 'host' && /^host$/i.test(String(mapOf(sent, 'container', 'docker').network))
  const isSameMode = before !== null && hasImage(before) && modeOf(before) === mode
  const isListed = mode === 'host' && mapsOf(sent.networks).length > 0
  return isExplicit || (isSameMode ? before.hostNetwork === true : isListed)
    ? { ...plain, hostNetwork: true }
    : plain
}

/**
 * Returns a warning if the document's mode is `host`, but its containers still get a network namespace of their own.
 */
export const networkWarnings = (document: JsonMap, { pod }: WorkloadSpec, hint: string): readonly string[] =>
  hasImage(document) && modeOf(document) === 'host' && !pod.hostNamespaces?.includes('network')
    ? [
        `the default network mode host opens only the declared ports on the node; for the node's own network, ${hint}`,
      ]
    : []
