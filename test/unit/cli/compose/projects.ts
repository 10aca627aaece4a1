/** Writes Compose projects to a directory, and reads them as workloads. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import {
  type ComposeOptions,
  type ComposeProject,
  readCompose,
} from '../../../../cli/compose/read-compose.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { parseWorkload } from '../../../../node/dialects/native/workload-file.ts'
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'

const OPTIONS: ComposeOptions = { projectName: null, profiles: [], envFiles: [], environment: {} }

/** `files` maps names to contents. The files that end in `.yml` form the project. */
export const read = (
  directory: string,
  files: Readonly<Record<string, string>>,
  options: Partial<ComposeOptions> = {},
): ComposeProject => {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  const composed = Object.entries(files).filter(([name]) => name.endsWith('.yml'))
  return readCompose(new Map(composed.map(([name, text]) => [join(directory, name), text])), {
    ...OPTIONS,
    ...options,
  })
}

export const specOf = (project: ComposeProject, service: string): WorkloadSpec => {
  const found = project.workloads.find(({ name }) => name === `${project.name}/${service}`)
  assert.ok(found, `${service} is a workload`)
  const { at: _at, ...workload } = found
  const parsed = parseWorkload(workload)
  assert.ok(parsed.ok, JSON.stringify(parsed))
  return parsed.spec
}

export const containerOf = (directory: string, service: string): ContainerSpec => {
  const text = `services:\n  web:\n    image: nginx\n${service.replace(/^/gm, '    ')}\nvolumes: { data: }\n`
  return specOf(read(directory, { 'compose.yml': text }), 'web').pod.containers[0]!
}

export const refusalOf = (act: () => unknown): string => {
  try {
    act()
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return (thrown as Failure).message
  }
  throw new Error('it was not rejected')
}
