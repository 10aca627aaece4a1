// Plays the transcripts. `RECORD=1 node test/unit/raft/transcripts.test.ts` records them again.
import { readdirSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { RaftScript } from '../../harness/raft/script.ts'
import { playTranscript } from '../../harness/transcript.ts'

const folder = new URL('./transcripts/', import.meta.url)

const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.txt'))

test('there are transcripts', () => {
  assert.ok(files.length > 0)
})

for (const file of files)
  test(`the transcript replays as recorded: ${file.replace('.txt', '').replaceAll('-', ' ')}`, () => {
    const conversation = new RaftScript()
    const difference = playTranscript(new URL(file, folder).pathname, line => conversation.run(line))
    assert.is(difference, null, difference ?? '')
  })

test.run()
