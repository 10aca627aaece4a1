import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { BuildProgress } from '../../../../cli/images/progress.ts'
import { messageOf } from '../../../../node/encoding/protobuf.ts'

const bytes = (text: string) => Buffer.from(text)

type Trace = { readonly steps?: readonly object[]; readonly logs?: readonly (readonly [string, string])[] }

const trace = ({ steps = [], logs = [] }: Trace) => {
  const begun = messageOf([{ field: 1, value: 1 }])
  const parts = [
    ...steps.map(step => {
      const { digest, name, isCached, hasBegun } = step as Record<string, string>
      return {
        field: 1,
        value: Buffer.from(
          messageOf([
            { field: 1, value: bytes(digest!) },
            { field: 3, value: bytes(name!) },
            ...(isCached ? [{ field: 4, value: 1 }] : []),
            ...(hasBegun ? [{ field: 5, value: Buffer.from(begun) }] : []),
          ]),
        ),
      }
    }),
    ...logs.map(([digest, text]) => ({
      field: 3,
      value: Buffer.from(
        messageOf([
          { field: 1, value: bytes(digest) },
          { field: 4, value: bytes(text) },
        ]),
      ),
    })),
  ]
  return { id: 'moby.buildkit.trace', aux: Buffer.from(messageOf(parts)).toString('base64') }
}

test('BuildKit progress prints each step once, when it starts, and its output in complete lines', () => {
  const progress = new BuildProgress()
  const step = { digest: 'a', name: '[1/2] RUN make' }
  const own = { digest: 'b', name: '[internal] load build definition', hasBegun: true }
  assert.equal(progress.read(trace({ steps: [step, own] })), [])
  assert.equal(progress.read(trace({ steps: [{ ...step, hasBegun: true }] })), ['[1/2] RUN make'])
  assert.equal(progress.read(trace({ steps: [{ ...step, hasBegun: true }], logs: [['a', 'one\ntw']] })), [
    'one',
  ])
  assert.equal(progress.read(trace({ logs: [['a', 'o\n']] })), ['two'])
  assert.equal(progress.read(trace({ steps: [{ digest: 'c', name: 'COPY', isCached: true }] })), [
    'COPY (unchanged)',
  ])
})

test('progress of the classic builder and Podman is printed line by line', () => {
  const progress = new BuildProgress()
  assert.equal(progress.read({ stream: 'Step 1/2 : FROM a\n' }), ['Step 1/2 : FROM a'])
  assert.equal(progress.read({ id: 'moby.image.id', aux: { ID: 'sha256:1' } }), [])
})

test.run()
