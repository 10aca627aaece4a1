/**
 * Translates the dependencies in `[Unit]`: the units that a service waits for, and the units that it stops with. Pure.
 */
import type { WorkloadSpec } from '../../../../../scheduler/index.ts'
import { type Json, omitEmpty, omitUnset } from '../../../../api/manifests/json.ts'
import { parseUnitName } from '../syntax/names.ts'
import type { Service } from './service.ts'

/**
 * Matches system units of the host, such as docker.service. Every other service is taken to be a unit of the cluster.
 */
const MACHINE_UNITS =
  /^(?:docker|containerd|etcd2?|flanneld?|fleet|systemd-.*|dbus|network.*|time-sync|local-fs|remote-fs|multi-user|basic|sysinit|early-docker|cloud-.*|user-.*)\.[a-z]+$/

/** The cluster services that a directive lists, without duplicates. */
export const servicesNamedBy = ({ unit, name }: Service, directive: string): readonly string[] =>
  [...new Set(unit.words(directive))].filter(
    other => other.endsWith('.service') && other !== name.full && !MACHINE_UNITS.test(other),
  )

type Dependencies = Pick<WorkloadSpec, 'dependsOn' | 'dependsOnOptional' | 'stopsWith'>

/** Throws E_INVALID. */
export const readDependencies = (service: Service): Dependencies => {
  const named = (directive: string): readonly string[] => servicesNamedBy(service, directive)
  const bound = named('BindsTo')
  const required = new Set([...named('Requires'), ...named('Requisite'), ...bound])
  const optional = new Set(named('Wants'))
  const awaited = named('After').filter(other => required.has(other) || optional.has(other))
  const workloads = (units: readonly string[]): readonly string[] =>
    units.map(other => parseUnitName(other).workload)
  return omitUnset({
    dependsOn: workloads(awaited),
    dependsOnOptional: workloads(awaited.filter(other => !required.has(other))),
    stopsWith: workloads(bound),
  })
}

export const writeDependencies = ({
  dependsOn = [],
  dependsOnOptional = [],
  stopsWith = [],
}: Dependencies): Json => {
  const units = (names: readonly string[]): readonly string[] => names.map(other => `${other}.service`)
  return omitEmpty<Json>({
    Requires: units(
      dependsOn.filter(other => !dependsOnOptional.includes(other) && !stopsWith.includes(other)),
    ),
    Wants: units(dependsOnOptional),
    BindsTo: units(stopsWith),
    After: units(dependsOn),
  })
}
