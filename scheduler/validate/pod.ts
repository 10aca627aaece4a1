/** Validates a pod template: its containers, and the rules that span containers. */
import type { PodTemplate } from '../model/pod.ts'
import { checkContainer } from './container.ts'
import { checkContainerSettings } from './container-settings.ts'
import { checkLabels } from './names.ts'
import { checkPodSettings } from './pod-settings.ts'
import { checkNumber, type Report, Seen } from './report.ts'

const CONTAINERS_MAX = 20
const PORTS_MAX = 100
const NAME = /^[a-z][a-z0-9-]{0,62}$/

export const checkTemplate = (report: Report, template: PodTemplate): void => {
  checkLabels(report, 'pod.labels', template.labels)
  const { containers } = template
  if (containers.length === 0) report('pod.containers', 'a pod has at least one container')
  if (containers.length > CONTAINERS_MAX)
    report('pod.containers', `a pod has at most ${CONTAINERS_MAX} containers`)
  const names = new Seen()
  for (const [number, container] of containers.entries()) {
    const path = `pod.containers[${number}]`
    if (!NAME.test(container.name))
      report(`${path}.name`, 'a name starts with a letter and has up to 63 characters of a-z, 0-9 and -')
    if (!names.add(container.name)) report(`${path}.name`, `another container is named ${container.name}`)
    checkContainer(report, path, container)
  }
  checkPorts(report, template)
  checkPodSettings(report, template)
  for (const [number, container] of containers.entries())
    checkContainerSettings(report, `pod.containers[${number}]`, container)
  if (containers.length > 0 && containers.every(({ role }) => role !== undefined))
    report('pod.containers', 'a pod has at least one container that is neither init nor sidecar')
  const sizes = new Map<string, number | undefined>()
  for (const [c, { mounts = [] }] of containers.entries())
    for (const [m, { source }] of mounts.entries()) {
      if (!('emptyDir' in source)) continue
      const { emptyDir, memoryBytes } = source
      if (sizes.has(emptyDir) && sizes.get(emptyDir) !== memoryBytes)
        report(
          `pod.containers[${c}].mounts[${m}].source.memoryBytes`,
          `must be the same in all mounts of ${emptyDir}, because they share it`,
        )
      sizes.set(emptyDir, memoryBytes)
    }
}

/** Port names and host ports must be unique within the pod, because its containers share one address. */
const checkPorts = (report: Report, { containers, keepContainers }: PodTemplate): void => {
  const names = new Seen()
  const hosts = new Seen()
  const inner = new Seen()
  for (const [c, container] of containers.entries()) {
    for (const [p, port] of container.ports.entries()) {
      const path = `pod.containers[${c}].ports[${p}]`
      if (port.name === '' || port.name.length > 63)
        report(`${path}.name`, 'a port name has 1 to 63 characters')
      if (!names.add(port.name)) report(`${path}.name`, `another port of the pod is named ${port.name}`)
      checkNumber(report, `${path}.container`, port.container, 0, 65_535)
      const key = `${port.container}/${port.protocol}`
      // A container port may repeat in two cases: a Docker-style container (`keepContainers`) may publish it on several
      // host ports, and an internal port may have several names.
      const isUnique = keepContainers || port.internal || inner.add(key)
      if (port.container !== 0 && !isUnique) report(`${path}.container`, `port ${key} is declared twice`)
      if (port.host === null) continue
      checkNumber(report, `${path}.host`, port.host, 1, 65_535)
      const host = `${port.host}/${port.protocol}`
      if (!hosts.add(host)) report(`${path}.host`, `host port ${host} is declared twice`)
    }
  }
  if (names.size > PORTS_MAX) report('pod.containers', `a pod has at most ${PORTS_MAX} ports`)
}
