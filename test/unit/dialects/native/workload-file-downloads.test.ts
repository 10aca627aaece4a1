import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { issueText } from '../../../../node/dialects/native/workload-file.ts'
import { parseWorkload } from '../../../harness/docs/workload-schema.ts'

const url = 'https://files.example.com/data.zip'

/** Returns the stored downloads, or the validation errors. */
const parse = (fields: object): unknown => {
  const parsed = parseWorkload({
    name: 'web',
    pod: { containers: [{ image: 'nginx', downloads: [{ url, ...fields }] }] },
  })
  return parsed.ok ? parsed.spec.pod.containers[0]?.downloads : parsed.issues.map(issueText)
}

test('extract: false in a download is stored as isKept, which files may still use', () => {
  for (const fields of [
    { extract: false },
    { extract: 'false' },
    { isKept: true },
    { extract: false, isKept: true },
  ])
    assert.equal(parse(fields), [{ url, isKept: true }])
  for (const fields of [{}, { extract: true }, { isKept: false }, { extract: true, isKept: false }])
    assert.equal(parse(fields), [{ url }])
})

test('a download whose extract and isKept contradict each other is rejected', () => {
  for (const both of [true, false])
    assert.equal(parse({ extract: both, isKept: both }), [
      'pod.containers[0].downloads[0].extract: contradicts isKept: remove isKept',
    ])
})

test.run()
