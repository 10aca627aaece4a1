/**
 * Translates Compose `ports` (short syntax, long syntax and ranges) and `expose` into ports in workload file format.
 */
import { parsePort } from '../../../node/api/manifests/quantities.ts'
import { isTree, type Path, type Tree, TreeReader } from './values.ts'

const RANGE = /^(\d{1,5})(?:-(\d{1,5}))?$/
const PORTS_MAX = 64

export const readPorts = (service: TreeReader): readonly Tree[] => {
  const ports = service.items('ports').flatMap((item, at) => {
    const path = [...service.path, 'ports', at]
    return typeof item === 'string' ? shortPort(item, path, service) : longPort(item, path, service)
  })
  const published = new Set(ports.map(port => `${port.container}/${port.protocol ?? 'tcp'}`))
  const inner = service.texts('expose').flatMap((text, at) =>
    shortPort(text, [...service.path, 'expose', at], service).map(({ container, protocol }) => ({
      container,
      ...(protocol === 'udp' ? { protocol } : {}),
      internal: true,
    })),
  )
  return [...ports, ...inner.filter(port => !published.has(`${port.container}/${port.protocol ?? 'tcp'}`))]
}

const shortPort = (text: string, path: Path, { notes }: TreeReader): readonly Tree[] => {
  const refuse = (message: string): readonly Tree[] => {
    notes.refuse(path, message)
    return []
  }
  if (!text.includes('-')) {
    const parsed = parsePort(text)
    return parsed.ok ? [fieldsOf(parsed.value)] : refuse(parsed.message)
  }
  const [ports = '', protocol] = text.split('/')
  const [inner = '', outer, ...address] = ports.split(':').reverse()
  const [, from = '', to = from] = RANGE.exec(inner) ?? []
  const [, first, last = first] = RANGE.exec(outer ?? '') ?? []
  const length = Number(to) - Number(from) + 1
  const isPool = first !== undefined && from === to && last !== first
  if (from === '' || (outer && first === undefined) || length < 1 || length > PORTS_MAX)
    return refuse(`must be a port or a range of at most ${PORTS_MAX}, such as "3000-3005:3000-3005"`)
  if (!isPool && first !== undefined && Number(last) - Number(first) + 1 !== length)
    return refuse('must have as many host ports as container ports')
  // A host range for one container port means any free port in that range. The node allocates from its own range
  // instead.
  if (isPool) notes.warn(path, `uses any free port of the node, not one from ${first} to ${last}`)
  return Array.from({ length }, (_, at) => {
    const host = first === undefined || isPool ? '' : `${Number(first) + at}`
    const parts = [
      ...address.toReversed(),
      ...(host || address.length > 0 ? [host] : []),
      `${Number(from) + at}`,
    ]
    const parsed = parsePort(`${parts.join(':')}${protocol === undefined ? '' : `/${protocol}`}`)
    return parsed.ok ? fieldsOf(parsed.value) : null
  }).flatMap(port => port ?? refuse(`must be a port such as "8080:80", got "${text}"`))
}

const fieldsOf = ({
  container,
  host,
  protocol,
  hostAddress,
}: Extract<ReturnType<typeof parsePort>, { ok: true }>['value']): Tree => ({
  container,
  ...(host === null ? {} : { host }),
  ...(protocol === 'udp' ? { protocol } : {}),
  ...(hostAddress === undefined ? {} : { hostAddress }),
})

const longPort = (tree: unknown, path: Path, { notes }: TreeReader): readonly Tree[] => {
  if (!isTree(tree)) return []
  const port = new TreeReader(tree, path, notes)
  const target = port.text('target')
  const published = port.text('published') ?? ''
  const address = port.text('host_ip')
  const protocol = port.text('protocol') ?? 'tcp'
  // Accepted and ignored: a port is published on every node in both modes, and the other two fields are only
  // descriptive.
  for (const name of ['mode', 'name', 'app_protocol']) port.text(name)
  port.end()
  if (target === null) {
    notes.refuse(path, 'needs a target: the port in the container')
    return []
  }
  const hostPart = address === null ? (published === '' ? '' : `${published}:`) : `${address}:${published}:`
  return shortPort(`${hostPart}${target}/${protocol}`, path, { notes } as TreeReader)
}
