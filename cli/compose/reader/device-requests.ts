/** `gpus`, reserved devices and CDI names of a service, as `DeviceRequests` of a Docker engine. Pure. */
import { isTree, present, type Tree, TreeReader } from './values.ts'

/** Docker's count for all devices. */
const ALL = -1

/** `nvidia.com/gpu=all`: a name of the Container Device Interface, where `devices` otherwise has a path. */
export const isCdiName = (device: string): boolean => /^[\w.-]+\/[\w.-]+=[\w.:-]+$/.test(device)

const readRequest = (request: TreeReader, implied: readonly string[]): Tree => {
  const ids = request.texts('device_ids')
  const count = request.value('count') === 'all' ? ALL : request.whole('count', ALL, Number.MAX_SAFE_INTEGER)
  const capabilities = [...new Set([...request.texts('capabilities'), ...implied])]
  const options = request.pairs('options')
  const fields = present({
    Driver: request.text('driver'),
    Count: ids.length > 0 ? null : (count ?? ALL),
    DeviceIDs: ids.length > 0 ? ids : null,
    Capabilities: [capabilities],
    Options: Object.keys(options).length > 0 ? options : null,
  })
  if (count !== null && ids.length > 0) request.refuse('count', 'cannot go with device_ids')
  if (capabilities.length === 0) request.refuse('capabilities', 'is missing: name one, such as gpu')
  request.end()
  return fields
}

const readRequests = (
  section: TreeReader | null,
  field: string,
  implied: readonly string[],
): readonly Tree[] =>
  (section?.items(field) ?? []).flatMap((item, at) => {
    if (section === null) return []
    const path = [...section.path, field, at]
    if (isTree(item)) return [readRequest(new TreeReader(item, path, section.notes), implied)]
    section.notes.refuse(path, 'must be a map, such as {driver: nvidia, count: 1, capabilities: [gpu]}')
    return []
  })

/** `reservations`: `deploy.resources.reservations`. Null: the service asks for none. */
export const deviceRequestsOf = (
  service: TreeReader,
  reservations: TreeReader | null,
): readonly Tree[] | null => {
  const cdiNames = service.texts('devices').filter(isCdiName)
  const requests = [
    ...(service.value('gpus') === 'all'
      ? [{ Count: ALL, Capabilities: [['gpu']] }]
      : readRequests(service, 'gpus', ['gpu'])),
    ...readRequests(reservations, 'devices', []),
    ...(cdiNames.length === 0 ? [] : [{ Driver: 'cdi', DeviceIDs: cdiNames }]),
  ]
  return requests.length === 0 ? null : requests
}
