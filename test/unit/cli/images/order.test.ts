/** The order in which the images of a project are built, and which earlier build is reused. */
import { tmpdir } from 'node:os'
import { Readable } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Client } from '../../../../cli/client/client.ts'
import type { ImageBuild } from '../../../../cli/images/build.ts'
import { findBuild, labelsFor } from '../../../../cli/images/history.ts'
import { orderBuilds } from '../../../../cli/images/order.ts'
import { notFound } from '../../../../node/diagnostics/errors.ts'

/** Each image has the name of its service. */
const orderOf = (
  dockerfiles: Readonly<Record<string, string>>,
  more: Record<string, object> = {},
): string => {
  const builds = Object.entries(dockerfiles).map(([name, inline]): [string, ImageBuild] => {
    const build = { name, inline, folder: tmpdir(), args: {}, tags: [], target: null, ...more[name] }
    return [name, build as unknown as ImageBuild]
  })
  return orderBuilds(new Map(builds))
    .map(({ what }) => what)
    .join(' ')
}

test('a base image is built first, however the Dockerfile refers to it', () => {
  for (const text of [
    'FROM base',
    'FROM docker.io/library/base:latest AS one\nFROM one',
    'ARG IMAGE=base\nFROM --platform=linux/amd64 $IMAGE',
    'FROM scratch\nCOPY --from=base / /',
    'FROM scratch\nRUN --mount=type=bind,from=base,target=/a true',
  ])
    assert.is(orderOf({ app: text, other: 'FROM base:2', base: 'FROM scratch' }), 'base app other', text)
  const files = { app: 'FROM $IMAGE', base: 'FROM scratch' }
  const tagged = {
    app: { inline: 'ARG IMAGE\nFROM $IMAGE', args: { IMAGE: 'b:1' } },
    base: { tags: ['b:1'] },
  }
  assert.is(orderOf(files, tagged), 'base app')
})

test('a self-reference, a stage name, an unused stage and a heredoc are not cycles', () => {
  assert.is(orderOf({ nginx: 'FROM nginx' }), 'nginx')
  assert.is(orderOf({ a: 'FROM scratch AS b\nFROM b', b: 'FROM a' }), 'a b')
  assert.is(orderOf({ a: 'FROM scratch\nRUN python <<EOF\nfrom b import c\nEOF', b: 'FROM a' }), 'a b')
  const shared = 'FROM scratch AS one\nFROM a AS two\nFROM b AS three'
  const targets = { a: { target: 'one' }, b: { target: 'two' } }
  assert.is(orderOf({ c: shared, b: shared, a: shared }, targets), 'a b c')
})

test('a dependency cycle and a context that is not built are rejected by name', () => {
  assert.throws(
    () => orderOf({ web: 'FROM a', a: 'FROM b', b: 'FROM scratch\nCOPY --from=a / /' }),
    (thrown: { why: string }) => thrown.why === 'a needs b needs a',
  )
  const contexts = new Map([['files', { build: 'db' }]])
  assert.throws(
    () => orderOf({ web: 'FROM files' }, { web: { contexts } }),
    /of web names db, which is not built/,
  )
})

test('a build of an earlier version is reused, unless its base was built later', async () => {
  const find = (base: object): Promise<string | null> => {
    const images: Record<string, object> = { 'app:old': { Created: '2026-01-02' }, 'base:1': base }
    const engine = async (_method: string, path: string) => {
      const image = images[path.split('/')[1]!]
      if (image === undefined) throw notFound('no such image')
      return Readable.from([Buffer.from(JSON.stringify(image))])
    }
    return findBuild({ engine } as unknown as Client, {
      image: 'app:new',
      withoutBases: 'app:old',
      baseImages: ['base:1'],
    })
  }
  assert.is(await find({ Created: '2026-01-01' }), 'app:old')
  assert.is(await find({ Created: '2026-01-03' }), null)
  assert.is(await find({ Created: '2026-01-01', Config: { Labels: labelsFor('1') } }), null)
})

test.run()
