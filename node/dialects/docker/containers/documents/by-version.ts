/**
 * Adapts the body of `docker create` to the client's API version: rejects, drops or defaults fields as Docker does.
 * Pure.
 */

import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import type { ClientApi } from '../../protocol/versions.ts'

export type AdaptedBody = { readonly body: JsonMap; readonly warnings: readonly string[] }

/** The only mount type that may have each options field. */
const MOUNT_TYPES = { VolumeOptions: 'volume', BindOptions: 'bind', TmpfsOptions: 'tmpfs' } as const

/** Throws E_INVALID with Docker's wording. */
export const adaptBody = (body: JsonMap, client: ClientApi): AdaptedBody => {
  const reader = new DocumentReader(body)
  const host = reader.map('HostConfig')
  if (!client.isBelow('1.42')) checkMounts(host.maps('Mounts'))
  if (!client.keepsFieldsOf('1.52') && reader.text('MacAddress', '') !== '')
    throw invalid('container-wide MAC address no longer supported; use endpoint-specific MAC address instead')
  const bindings = host.map('PortBindings')
  const empty = bindings.names().filter(port => bindings.maps(port).length === 0)
  const HostConfig = Object.fromEntries(
    host
      .names()
      .filter(name => !ignored(client).includes(name))
      .map(name => [
        name,
        name === 'PortBindings' ? withAnyPort(bindings, empty) : (host.value(name) ?? null),
      ]),
  )
  return {
    body: reader.has('HostConfig') ? { ...body, HostConfig } : body,
    warnings: [
      ...(client.isBelow('1.48') ? [] : driverWarnings(host)),
      ...(client.isBelow('1.52') || empty.length === 0
        ? []
        : [
            `Following container port(s) have an empty list of port-bindings: ${empty.join(', ')}. Such bindings will be discarded in a future version.`,
          ]),
    ],
  }
}

const checkMounts = (mounts: readonly DocumentReader[]): void => {
  for (const mount of mounts)
    for (const [options, type] of Object.entries(MOUNT_TYPES))
      if (mount.has(options) && mount.text('Type', '') !== type)
        throw invalid(`${options} must not be specified on mount type "${mount.text('Type', '')}"`)
}

const ignored = ({ isBelow, keepsFieldsOf }: ClientApi): readonly string[] => [
  ...(keepsFieldsOf('1.42') ? [] : ['KernelMemory']),
  ...(keepsFieldsOf('1.52') ? [] : ['KernelMemoryTCP']),
  ...(isBelow('1.43') ? ['Annotations'] : []),
]

/** Replaces each empty list of bindings with one binding to any free host port. */
const withAnyPort = (bindings: DocumentReader, empty: readonly string[]): JsonMap =>
  Object.fromEntries(
    bindings
      .names()
      .map((port): [string, Json] => [port, empty.includes(port) ? [{}] : (bindings.value(port) ?? null)]),
  )

const driverWarnings = (host: DocumentReader): readonly string[] => {
  const isWithoutDriver = (mount: DocumentReader): boolean =>
    mount.text('Type', '') === 'volume' &&
    mount.map('VolumeOptions').map('DriverConfig').text('Name', '') === ''
  return host.text('VolumeDriver', '') !== '' && host.maps('Mounts').some(isWithoutDriver)
    ? [
        "WARNING: the container-wide volume-driver configuration is ignored for volumes specified via 'mount'. Use '--mount type=volume,volume-driver=...' instead",
      ]
    : []
}
