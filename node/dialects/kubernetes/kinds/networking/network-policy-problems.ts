/** Validates a NetworkPolicy by the rules of Kubernetes (pkg/apis/networking/validation), and limits its size. Pure. */
import { BlockList, isIP } from 'node:net'
import { type Json, type JsonMap, listOf, mapOf } from '../../../../api/manifests/json.ts'
import { labelProblems } from '../../validation/metadata.ts'
import { PORT_NAME, qualifiedName } from '../../validation/names.ts'
import { forbiddenField, invalidValue, problemsIn, required } from '../../validation/problems.ts'
import { check, each, mapsOf, must, oneOf, type Problems, port, type Rule } from '../../validation/rules.ts'

/**
 * The limit on rules per direction. It keeps a single policy within the number of rules that a node installs for a
 * namespace.
 */
const RULES_MAX = 250
/** The limit on the total number of peers, exceptions and ports in all rules. */
const ENTRIES_MAX = 10_000
const CIDR = /^([\da-f:.]{2,45})\/(0|[1-9]\d{0,2})$/i
const NO_CIDR = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'

export const policyProblems = (document: JsonMap): Problems => {
  const spec = mapOf(document, 'spec')
  const tooLarge = sizeProblems(spec)
  if (tooLarge.length > 0) return tooLarge
  return check(
    spec,
    {
      podSelector: selector,
      ingress: each({ ports, from: peers }),
      egress: each({ ports, to: peers }),
      policyTypes,
    },
    'spec',
  )
}

const sizeProblems = (spec: JsonMap): Problems => {
  const rules = [...mapsOf(spec, 'ingress'), ...mapsOf(spec, 'egress')]
  const entries = rules.flatMap(rule => ['from', 'to', 'ports'].flatMap(name => mapsOf(rule, name)))
  const count = entries.reduce((sum, entry) => sum + 1 + listOf(mapOf(entry, 'ipBlock').except).length, 0)
  return problemsIn(
    ...['ingress', 'egress'].map(
      name =>
        mapsOf(spec, name).length > RULES_MAX &&
        forbiddenField(`spec.${name}`, `may not have more than ${RULES_MAX} rules`),
    ),
    count > ENTRIES_MAX &&
      forbiddenField('spec', `may not have more than ${ENTRIES_MAX} peers, exceptions and ports together`),
  )
}

const policyTypes: Rule = (value, path, parent) =>
  listOf(value).length > 2
    ? [invalidValue(path, value, 'may not specify more than two policyTypes')]
    : listOf(value).flatMap((type, at) => oneOf('Ingress', 'Egress')(type ?? '', `${path}[${at}]`, parent))

const selector: Rule = (value, path) => [
  ...labelProblems(`${path}.matchLabels`, mapOf(value, 'matchLabels') as Readonly<Record<string, string>>),
  ...mapsOf(value, 'matchExpressions').flatMap((one, at) =>
    requirementProblems(one, `${path}.matchExpressions[${at}]`),
  ),
]

const requirementProblems = ({ key = '', operator = '', values }: JsonMap, path: string): Problems => {
  const needsValues = operator === 'In' || operator === 'NotIn'
  const forbidsValues = operator === 'Exists' || operator === 'DoesNotExist'
  const hasValues = listOf(values).length > 0
  return problemsIn(
    needsValues &&
      !hasValues &&
      required(`${path}.values`, "must be specified when `operator` is 'In' or 'NotIn'"),
    forbidsValues &&
      hasValues &&
      forbiddenField(`${path}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"),
    !needsValues &&
      !forbidsValues &&
      invalidValue(`${path}.operator`, operator, 'not a valid selector operator'),
    qualifiedName(String(key)).map(why => invalidValue(`${path}.key`, key, why)),
  )
}

const portName = must(
  name => PORT_NAME.test(String(name)),
  'must be a port number, or a name of at most 15 lowercase letters, digits and hyphens',
)

const ports: Rule = each({
  protocol: oneOf('TCP', 'UDP', 'SCTP'),
  port: (value, ...rest) => (typeof value === 'string' ? portName : port)(value, ...rest),
  endPort(value, path, parent) {
    if (value == null) return []
    if (typeof parent.port !== 'number') {
      const why = parent.port == null ? 'not specified' : 'non-numeric'
      return [invalidValue(path, value, `may not be specified when \`port\` is ${why}`)]
    }
    return Number(value) < parent.port
      ? [invalidValue(path, value, 'must be greater than or equal to `port`')]
      : port(value, path, parent)
  },
})

const peers: Rule = (value, path) =>
  mapsOf({ value }, 'value').flatMap((peer, position) => {
    const at = `${path}[${position}]`
    const { ipBlock, podSelector, namespaceSelector } = mapOf(peer)
    const hasSelector = podSelector != null || namespaceSelector != null
    return problemsIn(
      check(peer, { podSelector: selector, namespaceSelector: selector }, at),
      ipBlock != null && blockProblems(mapOf(ipBlock), `${at}.ipBlock`),
      ipBlock == null && !hasSelector && required(at, 'must specify a peer'),
      ipBlock != null && hasSelector && forbiddenField(at, 'may not specify both ipBlock and another peer'),
    )
  })

type Cidr = { readonly address: string; readonly bits: number; readonly family: 'ipv4' | 'ipv6' }

const parseCidr = (value: Json): Cidr | null => {
  const [, address = '', bits] = (typeof value === 'string' && CIDR.exec(value)) || []
  const version = isIP(address)
  if (version === 0 || Number(bits) > (version === 4 ? 32 : 128)) return null
  return { address, bits: Number(bits), family: version === 4 ? 'ipv4' : 'ipv6' }
}

const blockProblems = ({ cidr, except }: JsonMap, path: string): Problems => {
  if (cidr == null || cidr === '') return [required(`${path}.cidr`)]
  const block = parseCidr(cidr)
  if (block === null) return [invalidValue(`${path}.cidr`, cidr, NO_CIDR)]
  if (listOf(except).length === 0) return []
  const addresses = new BlockList()
  addresses.addSubnet(block.address, block.bits, block.family)
  return listOf(except).flatMap((text, at) => {
    const hole = parseCidr(text)
    if (hole === null) return invalidValue(`${path}.except[${at}]`, text, NO_CIDR)
    const isInside =
      hole.family === block.family && hole.bits > block.bits && addresses.check(hole.address, hole.family)
    return isInside ? [] : invalidValue(`${path}.except[${at}]`, text, 'must be a strict subset of `cidr`')
  })
}
