/** The protective labels of a Compose project are accepted only if the project runs the proxy that enforces them. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { reviewSiteLabels } from '../../../../scheduler/index.ts'
import { read, specOf } from './projects.ts'

const directory = mkdtempSync(join(tmpdir(), 'compose-'))
test.after(() => rmSync(directory, { recursive: true }))

const rejectionsBeside = (image: string): number => {
  const labels = {
    'traefik.http.routers.a.rule': 'Host(`a.org`)',
    'traefik.http.routers.a.middlewares': 'lan',
    'traefik.http.middlewares.lan.ipallowlist.sourcerange': '10.0.0.0/8',
  }
  const file = JSON.stringify({
    name: 'shop',
    services: { other: { image }, web: { image: 'nginx', labels } },
  })
  return reviewSiteLabels(specOf(read(directory, { 'compose.yml': file }), 'web'), { hasOlderNodes: true })
    .rejections.length
}

test('with older nodes, a protective label is accepted only if the project runs Traefik', () => {
  assert.equal(
    ['traefik:v3', 'docker.io/library/traefik', 'traefik/whoami', 'redis'].map(rejectionsBeside),
    [0, 0, 1, 1],
  )
})

test.run()
