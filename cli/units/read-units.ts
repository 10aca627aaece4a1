/** Translates systemd and fleet unit files into workloads, for `tutti apply -f hello.service`. */
import { basename } from 'node:path'
import { Failure } from '../../node/diagnostics/errors.ts'
import { parseUnit, translateUnits } from '../../node/dialects/fleet/units/files.ts'
import { parseUnitName } from '../../node/dialects/fleet/units/syntax/names.ts'
import { asFile } from '../../node/dialects/native/workload-file.ts'
import type { FileWorkload } from '../workload-yaml.ts'

/**
 * `files` maps paths to the contents of service, timer and socket units. Template units are skipped unless a socket
 * starts them. `warn` is called for each directive that has no effect. Throws E_INVALID with the file's path.
 */
export const readUnits = (
  files: ReadonlyMap<string, string>,
  warn: (text: string) => void,
): readonly FileWorkload[] => {
  const inFile = <Value>(path: string, read: () => Value): Value => {
    try {
      return read()
    } catch (thrown) {
      if (!(thrown instanceof Failure)) throw thrown
      const { message, why, hint } = thrown
      throw new Failure('E_INVALID', {
        message: `${path}: ${message}`,
        why: why ?? 'nothing was changed',
        ...(hint === undefined ? {} : { try: hint }),
      })
    }
  }
  const units = [...files].map(([path, text]) => ({
    path,
    unit: inFile(path, () => parseUnit(parseUnitName(basename(path)), text)),
  }))
  const services = units.filter(({ unit }) => unit.name.type === 'service')
  const triggers = units.filter(({ unit }) => unit.name.type !== 'service')
  for (const { path, unit } of triggers)
    if (!services.some(({ unit: service }) => service.name.full === unit.starts))
      throw new Failure('E_INVALID', {
        message: `${path} starts ${unit.starts}, which is not among the files`,
        try: `-f ${path} -f ${unit.starts}`,
      })
  return services
    .filter(({ unit }) => !unit.name.isTemplate || triggers.some(each => each.unit.starts === unit.name.full))
    .map(({ path, unit }) => {
      const own = triggers.map(each => each.unit).filter(({ starts }) => starts === unit.name.full)
      const { spec, warnings } = inFile(path, () => translateUnits(unit, own))
      for (const warning of new Set(warnings)) warn(`${path}: ${warning}`)
      return { name: spec.name, value: asFile(spec), isStopped: false, at: path }
    })
}
