/** The output of `docker logs`: frames, timestamps and line selection. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  framedLines,
  type LogForm,
  type LogLine,
} from '../../../../node/dialects/docker/containers/view-logs.ts'

const AT_MS = Date.UTC(2026, 0, 1)

/** Yields one line per second, alternating between stdout and stderr. */
async function* lines(): AsyncGenerator<LogLine> {
  for (const second of [0, 1, 2, 3])
    yield {
      pod: 'web.1',
      node: 'ash',
      at: new Date(AT_MS + second * 1_000).toISOString(),
      stream: second % 2 === 0 ? 'stdout' : 'stderr',
      line: `line ${second}`,
    }
}

const ALL: LogForm = {
  hasFrames: true,
  stdout: true,
  stderr: true,
  timestamps: false,
  details: null,
  sinceMs: null,
  untilMs: null,
}

/** Decodes the frames into strings such as `1:line 0`. */
const read = async (form: Partial<LogForm>, source = lines()): Promise<readonly string[]> => {
  const texts: string[] = []
  for await (const frame of framedLines(source, { ...ALL, ...form })) {
    const bytes = Buffer.from(frame)
    assert.is(bytes.readUInt32BE(4), bytes.length - 8, 'the header has the payload length')
    texts.push(`${bytes[0]}:${bytes.subarray(8).toString()}`)
  }
  return texts
}

test('each line is a frame of its stream', async () => {
  assert.equal(await read({}), ['1:line 0\n', '2:line 1\n', '1:line 2\n', '2:line 3\n'])
  assert.equal(await read({ stderr: false }), ['1:line 0\n', '1:line 2\n'])
})

test('timestamps have nanosecond precision, and details follow them', async () => {
  const [first] = await read({ timestamps: true, details: ({ node }) => `tutti.node=${node}` })
  assert.is(first, '1:2026-01-01T00:00:00.000000000Z tutti.node=ash line 0\n')
})

test('only lines between since and until are returned', async () => {
  const form = { sinceMs: AT_MS + 1_000, untilMs: AT_MS + 2_000 }
  assert.equal(await read(form), ['2:line 1\n', '1:line 2\n'])
})

test('a gap in the logs is reported on stderr', async () => {
  async function* gap(): AsyncGenerator<LogLine> {
    yield {
      pod: 'web.1',
      node: 'ash',
      at: new Date(AT_MS).toISOString(),
      stream: 'gap',
      line: 'ash does not answer',
    }
  }
  assert.equal(await read({}, gap()), ['2:tutti: lines are missing: ash does not answer\n'])
})

test.run()
