/** `docker node update`, `promote`, `demote` and `rm`. */
import type { Node } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Json } from '../../../../api/manifests/json.ts'
import { transaction } from '../../../../api/operations/operation.ts'
import { viewInputOf } from '../../../../api/operations/view-input.ts'
import { empty } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { type Route, route } from '../../../../api/requests/route.ts'
import { conflict, type Failure, invalid } from '../../../../diagnostics/errors.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { outOfSequence, readVersion } from '../../protocol/object-version.ts'
import { boolOf } from '../../protocol/parameters.ts'
import { type Availability, findNode, roleOf } from './view-nodes.ts'

const AVAILABILITIES: ReadonlySet<string> = new Set(['active', 'pause', 'drain'])

type NodeSpec = {
  readonly labels: Readonly<Record<string, string>>
  readonly role: string
  readonly availability: Availability
}

export const nodeRoutes = (deps: DockerDeps): readonly Route[] => {
  const { nodes } = deps.operations

  /** Applies only the parts of the spec that changed. */
  const change = async (
    request: ApiRequest,
    node: Node,
    { labels, availability }: NodeSpec,
  ): Promise<void> => {
    const name = node.id
    const removed = Object.keys(node.labels).filter(key => !Object.hasOwn(labels, key))
    const set = Object.entries(labels).filter(([key, value]) => node.labels[key] !== value)
    const changed = Object.fromEntries([...set, ...removed.map(key => [key, null] as const)])
    const cordoned = availability === 'pause'
    const isCordonNew = availability !== 'drain' && cordoned !== (node.cordoned ?? false)
    if (Object.keys(changed).length > 0 || isCordonNew)
      await nodes.set.run(request, { name, labels: changed, ...(isCordonNew ? { cordoned } : {}) })
    if (availability === 'drain' && node.schedulable) await nodes.drain.run(request, { name })
    if (availability !== 'drain' && !node.schedulable) await nodes.activate.run(request, { name })
  }

  return [
    route('POST', '/nodes/:name/update', nodes.set.access, async (request, { name: text = '' }) => {
      const lock = readVersion(request, 'node')
      const input = viewInputOf(deps)
      const node = findNode(input.state, text)
      const spec = readSpec((await request.body()) as Json)
      if (node.modifiedIndex > lock) throw outOfSequence('the node')
      if (spec.role !== roleOf(input, node)) throw roleError(node)
      await transaction(deps, request, () => change(request, node, spec))
      return empty(200)
    }),
    route('DELETE', '/nodes/:name', nodes.remove.access, async (request, { name: text = '' }) => {
      const { id } = findNode(deps.gateway.state(), text)
      await nodes.remove.run(request, { name: id, isForced: boolOf(request, 'force') })
      return empty(200)
    }),
  ]
}

const readSpec = (document: Json): NodeSpec => {
  const fields = new DocumentReader(document)
  const availability = fields.text('Availability', '')
  if (!AVAILABILITIES.has(availability)) throw invalid(`invalid Availability: "${availability}"`)
  const role = fields.text('Role', '')
  if (role !== 'manager' && role !== 'worker') throw invalid(`invalid Role: "${role}"`)
  return { labels: fields.textMap('Labels'), role, availability: availability as Availability }
}

const roleError = ({ name }: Node): Failure =>
  conflict({
    message: `the role of ${name} cannot be set, and nothing has changed`,
    why: 'every Tutti node serves all commands, and the cluster chooses its voters automatically',
    try: 'tutti voters COUNT, for more or fewer of them',
  })
