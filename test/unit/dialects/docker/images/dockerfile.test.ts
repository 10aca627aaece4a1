import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { imagesIn, replaceImages } from '../../../../../node/dialects/docker/images/build/dockerfile.ts'

const lines = (...text: readonly string[]): string => text.join('\n')

test('images are collected from FROM and COPY --from, excluding build stages', () => {
  const text = lines(
    '# syntax=docker/dockerfile:1',
    'FROM --platform=linux/amd64 node:24 AS Build',
    'COPY --from=tools:1 /a /a',
    'FROM build',
    'COPY --from=build --chown=1:1 /b /b',
    'COPY --from=0 /c /c',
    'FROM scratch',
    '# FROM hidden',
  )
  assert.equal(imagesIn(text, {}), ['node:24', 'tools:1'])
})

test('ARGs before the first FROM are expanded in image names, and build args override them', () => {
  const text = lines('ARG V=1', 'ARG BASE="team/app"', 'arg EMPTY', 'from $BASE:$' + '{V}$' + '{EMPTY:-a}')
  assert.equal(imagesIn(text, {}), ['team/app:1a'])
  assert.equal(imagesIn(text, { V: '2', EMPTY: 'b', OTHER: '3' }), ['team/app:2b'])
})

test('an instruction may span several lines', () => {
  assert.equal(imagesIn(lines('FROM \\', '  # why', '  web:1'), {}), ['web:1'])
  assert.equal(imagesIn(lines('# escape=`', 'FROM `', '  web:2'), {}), ['web:2'])
})

test('replacing images preserves stage names and line numbers', () => {
  const text = lines(
    'ARG B=base',
    'FROM \\',
    '  $B AS base',
    'RUN --mount=from=tools,target=/t echo tools',
    'FROM base',
  )
  const replacements = new Map([
    ['base', 'base:1'],
    ['tools', 'tools:2'],
  ])
  assert.is(
    replaceImages(text, {}, replacements),
    lines(
      'ARG B=base',
      '',
      'FROM   base:1 AS base',
      'RUN --mount=from=tools:2,target=/t echo tools',
      'FROM base',
    ),
  )
})

test.run()
