/** Protective fields of a Compose file are enforced or rejected, and harmless ones are recorded for `tutti explain`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { IGNORED_FIELDS_LABEL } from '../../../../scheduler/index.ts'
import { read, refusalOf, specOf } from './projects.ts'

const directory = mkdtempSync(join(tmpdir(), 'compose-'))
test.after(() => rmSync(directory, { recursive: true }))

const fileOf = (service: string, rest = '') => ({
  'compose.yml': `name: shop\nservices:\n  web: { image: nginx, ${service} }\n${rest}`,
})

test('isolation that Tutti cannot enforce is rejected', () => {
  const cases = [
    ['driver_opts', fileOf('networks: [back]', 'networks: { back: { driver_opts: { encrypted: "true" } } }')],
    [
      'recursive',
      fileOf('volumes: [{ type: bind, source: /srv, target: /srv, bind: { recursive: readonly } }]'),
    ],
  ] as const
  for (const [field, files] of cases)
    assert.match(
      refusalOf(() => read(directory, files)),
      `${field} is not supported`,
    )
})

test('a tmpfs keeps its restrictions', () => {
  const files = fileOf(
    'tmpfs: "/a:noexec,size=1m", volumes: [{ type: tmpfs, target: /b, tmpfs: { mode: 0o700 } }]',
  )
  const { mounts = [] } = specOf(read(directory, files), 'web').pod.containers[0]!
  assert.equal(
    Object.fromEntries(mounts.map(({ path, source }) => [path, 'options' in source && source.options])),
    { '/a': ['noexec'], '/b': ['mode=700'] },
  )
})

test('a workload lists the fields that got a warning', () => {
  const labelOf = (service: string) =>
    specOf(read(directory, fileOf(service)), 'web').labels?.[IGNORED_FIELDS_LABEL]
  assert.is(labelOf('mac_address: a, cpu_count: 2'), 'mac_address cpu_count')
  assert.is(labelOf('tty: true'), undefined)
})

test.run()
