/**
 * Validates the settings that a pod's containers share: names, DNS, networks, Linux namespaces, sysctls and timeouts.
 */
import type { PodNetwork, PodTemplate } from '../model/pod.ts'
import { isWorkloadName } from '../names/namespace.ts'
import { checkReference, HOST_NAME, isAddress, isHostAddress } from './formats.ts'
import { COUNT_MAX } from './place.ts'
import { checkNumber, type Report, Seen } from './report.ts'

/** Linux accepts hostnames of up to 64 characters. */
const HOSTNAME = /^[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,62}[A-Za-z0-9])?$/
/** Accepts the names that Kubernetes allows for pods, and more. */
const POD_NAME = /^[a-z0-9](?:[a-z0-9_.:@-]{0,251}[a-z0-9])?$/i
const HOST_ALIASES_MAX = 1_000
const NETWORKS_MAX = 100
const DNS_ENTRIES_MAX = 32
const DNS_OPTION = /^[^\s\p{C}]{1,253}$/u
/** The syntax of Kubernetes service account names. */
const SERVICE_ACCOUNT = /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/
const MARK_LENGTH_MAX = 1_000
/** Kubernetes has the same limit: 2^31 - 1 seconds. */
const DEADLINE_MS_MAX = 2_147_483_647_000
const GRACE_MS_MAX = 24 * 3_600_000
/** The namespaced sysctls, which are the same that Docker accepts. All other sysctls affect the whole host. */
const IPC_SYSCTL =
  /^(?:kernel\.(?:msgmax|msgmnb|msgmni|sem|shmall|shmmax|shmmni|shm_rmid_forced)|fs\.mqueue\..+)$/
const NETWORK_SYSCTL = /^net\..+$/

/** Whether the string is a workload name. It excludes strings that look like a mistyped IP address. */
const isWorkload = (text: string): boolean =>
  !text.includes('/') && !/^[\d.]+$|:/.test(text) && isWorkloadName(text)

export const checkPodSettings = (report: Report, pod: PodTemplate): void => {
  const { hostname, name, hostAliases = {}, templateMark = '', serviceAccount } = pod
  const { stopGraceMs, activeDeadlineMs } = pod
  if (
    hostname !== undefined &&
    !HOSTNAME.test(hostname.replace(/\$\((?:SLOT|INDEX|NODE)\)/g, String(COUNT_MAX)))
  )
    report(
      'pod.hostname',
      `"${hostname}" is not a valid host name: it has up to 64 letters, digits and . _ -, with $(SLOT) or $(INDEX) for the number of the pod, and $(NODE) for its node`,
    )
  if (name !== undefined && !POD_NAME.test(name.replace(/\$\((?:SLOT|INDEX|NODE|ID|WORKLOAD)\)/g, '1')))
    report(
      'pod.name',
      `"${name}" is not a valid name for pods: it has up to 253 letters, digits and . _ : @ -, with the placeholders $(SLOT), $(INDEX), $(NODE), $(ID) and $(WORKLOAD)`,
    )
  const aliases = Object.entries(hostAliases)
  if (aliases.length > HOST_ALIASES_MAX)
    report('pod.hostAliases', `a pod has at most ${HOST_ALIASES_MAX} host aliases`)
  for (const [name, address] of aliases) {
    if (!HOST_NAME.test(name)) report('pod.hostAliases', `"${name}" is not a valid host name`)
    if (!isHostAddress(address) && !isWorkload(address))
      report('pod.hostAliases', `"${address}" of ${name} is neither an IP address nor the name of a workload`)
  }
  checkDns(report, pod)
  checkNetworks(report, 'pod.networks', pod)
  checkNamespaces(report, pod)
  if (stopGraceMs !== undefined) checkNumber(report, 'pod.stopGraceMs', stopGraceMs, 0, GRACE_MS_MAX)
  if (activeDeadlineMs !== undefined)
    checkNumber(report, 'pod.activeDeadlineMs', activeDeadlineMs, 1, DEADLINE_MS_MAX)
  if (serviceAccount !== undefined && !SERVICE_ACCOUNT.test(serviceAccount))
    report(
      'pod.serviceAccount',
      `"${serviceAccount}" is not a valid name of a service account: it has up to 253 lower-case letters, digits and . -`,
    )
  if (pod.serviceAccountToken && serviceAccount === undefined)
    report('pod.serviceAccountToken', 'needs a serviceAccount, whose token it is')
  if (templateMark.length > MARK_LENGTH_MAX)
    report('pod.templateMark', `a mark has at most ${MARK_LENGTH_MAX} characters`)
}

type InNetworks = Pick<PodTemplate, 'hostNamespaces'> & { readonly networks?: readonly PodNetwork[] }

/** Validates a list of networks. `path` is the field path of the list, for error messages. */
export const checkNetworks = (
  report: Report,
  path: string,
  { networks = [], hostNamespaces = [] }: InNetworks,
): void => {
  if (networks.length > NETWORKS_MAX) report(path, `a pod is in at most ${NETWORKS_MAX} networks`)
  if (networks.length > 0 && hostNamespaces.includes('network'))
    report(path, 'a pod that uses the network of the node is in no other')
  const seen = new Seen()
  for (const [number, { name, aliases }] of networks.entries()) {
    checkReference(report, `${path}[${number}].name`, name)
    if (!seen.add(name)) report(`${path}[${number}].name`, `${name} is named twice`)
    if (aliases.length > HOST_ALIASES_MAX)
      report(`${path}[${number}].aliases`, `a pod has at most ${HOST_ALIASES_MAX} names in a network`)
    for (const alias of aliases)
      if (!HOST_NAME.test(alias)) report(`${path}[${number}].aliases`, `"${alias}" is not a valid host name`)
  }
}

const checkDns = (
  report: Report,
  { dns: { servers = [], search = [], options = [] } = {} }: PodTemplate,
): void => {
  for (const [number, server] of servers.entries())
    if (!isAddress(server)) report(`pod.dns.servers[${number}]`, `"${server}" is not a valid IP address`)
  for (const [number, domain] of search.entries())
    if (domain !== '.' && !HOST_NAME.test(domain))
      report(`pod.dns.search[${number}]`, `"${domain}" is not a valid domain`)
  for (const [number, option] of options.entries())
    if (!DNS_OPTION.test(option))
      report(`pod.dns.options[${number}]`, `"${option}" is not a valid option, such as ndots:2`)
  if (Math.max(servers.length, search.length, options.length) > DNS_ENTRIES_MAX)
    report('pod.dns', `at most ${DNS_ENTRIES_MAX} servers, domains and options each`)
}

const checkNamespaces = (report: Report, pod: PodTemplate): void => {
  const { hostNamespaces = [], sharedPidNamespace, sysctls = {} } = pod
  if (new Set(hostNamespaces).size < hostNamespaces.length)
    report('pod.hostNamespaces', 'each namespace is named once')
  if (sharedPidNamespace && hostNamespaces.includes('pid'))
    report('pod.sharedPidNamespace', 'the containers see all processes of the node already: leave it out')
  for (const name of Object.keys(sysctls)) {
    const [of, namespace] = NETWORK_SYSCTL.test(name)
      ? (['network', 'network'] as const)
      : (['ipc', 'IPC namespace'] as const)
    if (!NETWORK_SYSCTL.test(name) && !IPC_SYSCTL.test(name))
      report(
        'pod.sysctls',
        `"${name}" belongs to the whole node: a pod sets net.*, fs.mqueue.* and some of kernel.*`,
      )
    else if (hostNamespaces.includes(of))
      report(
        'pod.sysctls',
        `"${name}" would change the node, because the pod uses the ${namespace} of the node`,
      )
  }
  if (hostNamespaces.includes('network')) checkHostPorts(report, pod)
}

/** The host network has no port mapping, so each container port must equal its host port. */
const checkHostPorts = (report: Report, { containers }: PodTemplate): void => {
  for (const [c, { ports }] of containers.entries())
    for (const [p, port] of ports.entries())
      if (port.container !== 0 && port.host !== port.container && !port.internal)
        report(
          `pod.containers[${c}].ports[${p}].host`,
          `must be ${port.container} as well, because the pod uses the network of the node`,
        )
}
