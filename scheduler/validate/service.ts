/**
 * Validates services: a workload's `service`, service objects, and scale to zero (`sleepAfterMs`), which requires a
 * service.
 */

import type { PodTemplate } from '../model/pod.ts'
import type { Service, ServicePort, ServiceSpec } from '../model/service.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { numberOfAddress } from '../rules/network/ranges.ts'
import { portKey } from '../rules/nodes/capacity.ts'
import { HOST_NAME, isAddress } from './formats.ts'
import { checkConstraints } from './place.ts'
import { checkNumber, type Report, Seen } from './report.ts'

const PORTS_MAX = 250
const ENDPOINTS_MAX = 1_000
const DAY_MS = 86_400_000
const SLEEP_AFTER_MS_MIN = 1_000
const SLEEP_AFTER_MS_MAX = 365 * DAY_MS
/** A port name may be empty, because Kubernetes accepts one unnamed port. */
const PORT_NAME = /^(?!__proto__$)[^\s\p{C}]{0,63}$/u
/**
 * Matches unspecified, link-local and multicast addresses. None of them identifies the same machine from every node.
 */
const UNROUTABLE = /^(?:0\.|169\.254\.|2(?:2[4-9]|[345]\d)\.)/

/** Validates a workload's own service and its scale-to-zero setting. */
export const checkServing = (report: Report, spec: WorkloadSpec): void => {
  const { kind, pod, service, sleepAfterMs } = spec
  if (service !== undefined) {
    const below: Report = (path, message) => report(`service.${path}`, message)
    checkServiceSpec(below, service)
    for (const [number, port] of (service.ports ?? []).entries())
      checkTarget((field, message) => below(`ports[${number}].${field}`, message), port, pod)
  }
  if (sleepAfterMs === undefined) return
  checkNumber(report, 'sleepAfterMs', sleepAfterMs, SLEEP_AFTER_MS_MIN, SLEEP_AFTER_MS_MAX)
  if (kind !== 'service')
    report('sleepAfterMs', `only a workload of kind service can sleep, not a ${kind} one`)
  const { address, ports = [] } = service ?? {}
  if (ports.length === 0)
    report('sleepAfterMs', 'needs a port in service.ports: a connection to it wakes the pods')
  else if (address === 'none' && !ports.some(isPublished))
    report('service.address', 'a workload that sleeps needs one: a connection to it wakes the pods')
}

const isPublished = ({ nodePort }: ServicePort): boolean => nodePort !== undefined

/**
 * Validates a target port. Only a named port must be declared in the pod, because a container may listen on any port
 * number.
 */
const checkTarget = (report: Report, port: ServicePort, { containers }: PodTemplate): void => {
  const { nodePort, protocol, targetPort } = port
  const declared = containers.flatMap(({ ports }) => ports)
  if (typeof targetPort === 'string') {
    const target = declared.find(({ name }) => name === targetPort)
    if (target === undefined) {
      const names = declared.map(({ name }) => name).join(', ')
      report('targetPort', `the pod has no port "${targetPort}"${names ? `: it has ${names}` : ''}`)
    } else if (target.protocol !== protocol)
      report('targetPort', `port ${targetPort} of the pod is for ${target.protocol}, not ${protocol}`)
  }
  if (
    typeof nodePort === 'number' &&
    declared.some(own => own.host === nodePort && own.protocol === protocol)
  )
    report(
      'nodePort',
      `${nodePort} is a host port of the pod: leave that out, because all nodes have this one`,
    )
}

/** Validates a service object. */
export const checkService = (report: Report, service: Service): void => {
  const { externalEndpoints = [], externalName, ports = [], selector = [] } = service
  checkServiceSpec(report, service)
  checkConstraints(report, 'selector', selector)
  if (externalEndpoints.length > ENDPOINTS_MAX)
    report('externalEndpoints', `a service has at most ${ENDPOINTS_MAX} addresses outside the cluster`)
  for (const [number, { address, port }] of externalEndpoints.entries()) {
    const path = `externalEndpoints[${number}]`
    if (Number.isNaN(numberOfAddress(address)))
      report(`${path}.address`, `"${address}" is not a valid IPv4 address`)
    else if (UNROUTABLE.test(address))
      report(`${path}.address`, `${address} is not a routable unicast address`)
    checkNumber(report, `${path}.port`, port, 1, 65_535)
  }
  if (externalName === undefined) return
  if (!HOST_NAME.test(externalName) || isAddress(externalName))
    report('externalName', `"${externalName}" is not a valid host name`)
  if (selector.length > 0 || externalEndpoints.length > 0)
    report('externalName', 'a service that is an alias of a host has neither a selector nor other addresses')
  if (service.address !== undefined || ports.some(isPublished))
    report(
      'externalName',
      'a service that is an alias of a host has neither an address nor ports of the nodes',
    )
}

const checkServiceSpec = (report: Report, { address, ports = [], ...spec }: ServiceSpec): void => {
  if (ports.length > PORTS_MAX) report('ports', `a service has at most ${PORTS_MAX} ports`)
  const [names, numbers, nodePorts] = [new Seen(), new Seen(), new Seen()]
  for (const [number, { name, port, targetPort, protocol, nodePort }] of ports.entries()) {
    const path = `ports[${number}]`
    if (!PORT_NAME.test(name)) report(`${path}.name`, 'a port name has up to 63 characters, and no spaces')
    if (!names.add(name)) report(`${path}.name`, `another port is named "${name}"`)
    checkNumber(report, `${path}.port`, port, 1, 65_535)
    if (!numbers.add(portKey({ host: port, protocol })))
      report(`${path}.port`, `port ${port}/${protocol} is declared twice`)
    if (typeof targetPort === 'number') checkNumber(report, `${path}.targetPort`, targetPort, 1, 65_535)
    else if (targetPort === '' || !PORT_NAME.test(targetPort))
      report(`${path}.targetPort`, `"${targetPort}" is neither a number nor a name of a port`)
    if (typeof nodePort === 'number') {
      checkNumber(report, `${path}.nodePort`, nodePort, 1, 65_535)
      if (!nodePorts.add(portKey({ host: nodePort, protocol })))
        report(`${path}.nodePort`, `port ${nodePort}/${protocol} of the nodes is declared twice`)
    }
    if (spec.sendsProxyHeader && protocol === 'udp')
      report(`${path}.protocol`, 'only TCP connections can begin with the PROXY protocol')
  }
  if (address !== undefined && address !== 'none' && Number.isNaN(numberOfAddress(address)))
    report('address', `"${address}" is neither an IPv4 address nor none`)
  if (spec.sessionAffinityMs !== undefined)
    checkNumber(report, 'sessionAffinityMs', spec.sessionAffinityMs, 0, DAY_MS)
}
