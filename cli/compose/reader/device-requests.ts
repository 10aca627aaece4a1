/**
 * Translates a service's `gpus`, reserved devices and CDI device names into the Docker Engine's `DeviceRequests`. Pure.
 */
import { compact, isTree, type Tree, TreeReader } from './values.ts'

/** The `Count` that means all devices in Docker's API. */
const ALL = -1

/**
 * Whether an item of `devices` is a Container Device Interface name, such as `nvidia.com/gpu=all`, rather than a path.
 */
export const isCdiName = (device: string): boolean => /^[\w.-]+\/[\w.-]+=[\w.:-]+$/.test(device)

const readRequest = (request: TreeReader, implied: readonly string[]): Tree => {
  const ids = request.texts('device_ids')
  const count =
    request.value('count') === 'all' ? ALL : request.integer('count', ALL, Number.MAX_SAFE_INTEGER)
  const capabilities = [...new Set([...request.texts('capabilities'), ...implied])]
  const options = request.pairs('options')
  const fields = compact({
    Driver: request.text('driver'),
    Count: ids.length > 0 ? null : (count ?? ALL),
    DeviceIDs: ids.length > 0 ? ids : null,
    Capabilities: [capabilities],
    Options: Object.keys(options).length > 0 ? options : null,
  })
  if (count !== null && ids.length > 0) request.refuse('count', 'cannot be combined with device_ids')
  if (capabilities.length === 0) request.refuse('capabilities', 'is missing: name one, such as gpu')
  request.end()
  return fields
}

const readRequests = (section: TreeReader, field: string, implied: readonly string[]): readonly Tree[] =>
  section.items(field).flatMap((item, at) => {
    const path = [...section.path, field, at]
    if (isTree(item)) return [readRequest(new TreeReader(item, path, section.notes), implied)]
    section.notes.refuse(path, 'must be a map, such as {driver: nvidia, count: 1, capabilities: [gpu]}')
    return []
  })

/** `reservations` is the section `deploy.resources.reservations`. Returns null if the service requests no devices. */
export const toDeviceRequests = (
  service: TreeReader,
  reservations: TreeReader | null,
): readonly Tree[] | null => {
  const cdiNames = service.texts('devices').filter(isCdiName)
  const requests = [
    ...(service.value('gpus') === 'all'
      ? [{ Count: ALL, Capabilities: [['gpu']] }]
      : readRequests(service, 'gpus', ['gpu'])),
    ...(reservations === null ? [] : readRequests(reservations, 'devices', [])),
    ...(cdiNames.length === 0 ? [] : [{ Driver: 'cdi', DeviceIDs: cdiNames }]),
  ]
  return requests.length === 0 ? null : requests
}
