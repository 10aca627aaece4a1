/** The JSON Schema of workload files agrees with the parser. The parser's own tests check it too. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import * as files from '../../../../cli/workload-yaml.ts'
import { FIELDS } from '../../../../node/dialects/native/manifest/workload-fields.ts'
import {
  findSchemaErrors,
  parseAsEditor,
  parseWorkload,
  readWorkloads,
} from '../../../harness/docs/workload-schema.ts'
import { PAGES, ROOT, textOf } from '../../../tidy/sources.ts'

const web = (container: object = {}, more: object = {}): object => ({
  name: 'web',
  pod: { containers: [{ image: 'nginx', ...container }] },
  ...more,
})

const isWorkloadFile = (text: string): boolean => {
  try {
    return files.readWorkloads(text, 'web.yaml').length > 0
  } catch {
    return false
  }
}

test('the schema accepts every workload file of the manual and the examples', () => {
  const blocks = PAGES.flatMap(page =>
    [...textOf(page).matchAll(/^```ya?ml\n(.*?)^```/gms)].map(([, text = '']) => ({ file: page, text })),
  )
  const examples = readdirSync(join(ROOT, 'cli'), { recursive: true, encoding: 'utf8' })
    .filter(name => /^examples\/.*\.ya?ml$/.test(name))
    .map(name => ({ file: name, text: textOf(`cli/${name}`) }))
  // Many blocks show only some fields of a workload or container.
  const completed = blocks.flatMap(({ file, text }) => {
    const part = Object(parseAsEditor(text)[0])
    return [web({}, part), web(part)].map(value => ({ file, text: stringify(value) }))
  })
  const accepted = [...blocks, ...examples, ...completed].filter(({ text }) => isWorkloadFile(text))
  assert.ok(accepted.length >= 15, `only ${accepted.length} workload files were found`)
  for (const { file, text } of accepted) readWorkloads(text, file)
})

test('the schema accepts each value that the parser accepts in a field of a workload or container', () => {
  const values = [
    ...[0, 3, 0.5, -1, true, false, null, [], [80], {}],
    ...[
      '',
      'web',
      '3',
      '25%',
      '0..3',
      '1m30s',
      '1.5G',
      '500m',
      'never',
      'true',
      '8080:80',
      'data:/data',
    ].flatMap(text => [text, [text]]),
  ]
  const nest = (path: readonly string[], value: unknown): object =>
    path.reduceRight((inner, key) => (key === '*' ? [inner] : { [key]: inner }), value) as object
  const inContainer = 'pod.containers.*'
  let acceptedCount = 0
  for (const [pattern, names] of Object.entries(FIELDS))
    for (const name of names)
      for (const value of values) {
        const path = `${pattern}.${name}`.replace(/^\./, '')
        const workload = path.startsWith(inContainer)
          ? web(nest(path.split('.').slice(3), value))
          : path.startsWith('pod.')
            ? web({}, { pod: { containers: [{ image: 'nginx' }], ...nest(path.split('.').slice(1), value) } })
            : web({}, nest(path.split('.'), value))
        if (parseWorkload(workload).ok) acceptedCount++
      }
  assert.ok(acceptedCount > 500, `only ${acceptedCount} values were accepted`)
})

test('the schema rejects typical mistakes, as the parser does', () => {
  const mistakes: readonly (readonly [workload: object, error: string])[] = [
    [web({}, { replicas: 3 }), ' must NOT have additional properties'],
    [{ name: 'web' }, " must have required property 'pod'"],
    [web({}, { pod: { containers: [] } }), '/pod/containers must NOT have fewer than 1 items'],
    [web({}, { count: 'lots' }), '/count must match pattern'],
    [web({}, { count: [3] }), '/count must be string,number'],
    [web({}, { kind: 'deployment' }), '/kind must be equal to one of the allowed values'],
    [web({}, { restart: 'sometimes' }), '/restart must be equal to one of the allowed values'],
    [web({}, { ordered: 'yes' }), '/ordered must match pattern'],
    [web({}, { sites: [{ hostname: 'example.com' }] }), '/sites/0 must NOT have additional properties'],
    [web({ commnd: 'serve' }), '/pod/containers/0 must NOT have additional properties'],
    [web({ env: ['A=1'] }), '/env must be object'],
    [web({ ports: 80 }), '/ports must be array'],
    [web({ ports: [{ container: 70_000 }] }), '/ports/0/container must be <= 65535'],
    [web({ resources: { memory: 'much' } }), '/resources/memory must match pattern'],
    [web({ health: { path: '/' } }), "/health must have required property 'type'"],
    [web({ health: { exec: 'true', interval: '5 seconds' } }), '/health/interval must match pattern'],
  ]
  for (const [workload, error] of mistakes) {
    assert.not.ok(parseWorkload(workload).ok, `the parser rejects ${JSON.stringify(workload)}`)
    assert.match(findSchemaErrors(workload).join('\n'), error)
  }
})

test.run()
