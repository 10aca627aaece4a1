import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { splitWords } from '../../../node/api/manifests/shell-words.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { FIELDS } from '../../../node/dialects/native/manifest/workload-fields.ts'
import { readWorkloads } from '../../harness/docs/workload-schema.ts'

const refusalOf = (text: string): string => {
  try {
    readWorkloads(text, 'web.yaml')
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return (thrown as Failure).message
  }
  throw new Error('it was not rejected')
}

const GOOD = 'name: web\npod:\n  containers:\n    - image: nginx\n'

test('each YAML document is a workload, and empty documents are skipped', () => {
  const found = readWorkloads(`${GOOD}---\n---\n${GOOD.replace('web', 'api')}`, 'web.yaml')
  assert.equal(
    found.map(each => each.name),
    ['web', 'api'],
  )
})

test('a JSON file is accepted', () => {
  assert.is(
    readWorkloads('{"name":"web","pod":{"containers":[{"image":"nginx"}]}}', 'x.json')[0]?.name,
    'web',
  )
})

test('an unknown field is reported with its line, column and a suggestion', () => {
  const text = 'name: web\npod:\n  containers:\n    - image: nginx\n      commnd: [a]\n'
  assert.match(
    refusalOf(text),
    /web\.yaml:5:7 {2}pod\.containers\[0\]\.commnd: is not a known field — did you mean "command"\?/,
  )
})

test('an invalid value is reported at the position of the value', () => {
  assert.match(
    refusalOf(`${GOOD}count: lots\n`),
    /web\.yaml:5:8 {2}count: must be an integer from 0 to 100000, got "lots"/,
  )
})

test('errors are reported in file order', () => {
  const text =
    'name: web\ncuont: 3\npod:\n  containers:\n    - image: nginx\n      prots: [80]\n      command: a && b\n'
  const places = refusalOf(text).match(/web\.yaml:\d+/g)
  assert.equal(places, ['web.yaml:2', 'web.yaml:6', 'web.yaml:7'])
})

test('a missing field is reported at its parent', () => {
  assert.match(refusalOf('name: web\n'), /web\.yaml:1:1 {2}pod: is missing/)
})

test('line numbers in a later document count from the start of the file', () => {
  assert.match(refusalOf(`${GOOD}---\n${GOOD}count: lots\n`), /web\.yaml:10:8 {2}count/)
})

test('invalid YAML, duplicate keys and alias bombs are rejected', () => {
  assert.match(refusalOf('name: [web\n'), /web\.yaml:\d+:\d+ /)
  assert.match(refusalOf(`${GOOD}name: api\n`), /web\.yaml:5:1 {2}Map keys must be unique/)
  const bomb = ['a: &a [x,x,x,x,x,x,x,x,x]']
  for (let at = 0; at < 8; at++) {
    const [from, to] = [String.fromCharCode(97 + at), String.fromCharCode(98 + at)]
    bomb.push(`${to}: &${to} [${Array(9).fill(`*${from}`).join(',')}]`)
  }
  assert.match(refusalOf(bomb.join('\n')), /alias/i)
  const lists = ['a: &a [{}, {}, {}, {}, {}, {}, {}, {}, {}]']
  for (let at = 0; at < 8; at++) {
    const [from, to] = [String.fromCharCode(97 + at), String.fromCharCode(98 + at)]
    lists.push(`${to}: &${to} [${Array(9).fill(`*${from}`).join(',')}]`)
  }
  assert.match(refusalOf([...lists, '<<: *i'].join('\n')), /more than 20000 values/)
})

/** Parses a file with these container lines and labels. Returns the first container, with the pod's labels. */
const podOf = (container: string, labels = ''): { env?: object; command?: unknown; labels?: object } => {
  const text = `name: web\npod:\n  labels: {${labels}}\n  containers:\n    - image: nginx\n${container}`
  const { pod } = readWorkloads(text, 'web.yaml')[0]!.value as {
    pod: { labels: object; containers: object[] }
  }
  return { ...pod.containers[0], labels: pod.labels }
}

const SPELLINGS = [
  ...['1.10', '0755', '00123', '+4912345', '12345678901234567890', '0x1F', '1e3', '1_000', '.5', '-0'],
  ...['yes', 'on', 'null', '~', 'True', 'NO', '2024-01-02', '12:30:45', '.inf', '.nan'],
]

test('string fields keep their literal spelling, without YAML type coercion', () => {
  const names = SPELLINGS.map((_, at) => `v${at}`)
  const pairs = SPELLINGS.map((text, at) => `v${at}: ${text}`)
  const expected = Object.fromEntries(names.map((name, at) => [name, SPELLINGS[at]]))
  const found = podOf(
    `      env: {${pairs.join(', ')}}\n      command: [${SPELLINGS.join(', ')}]\n`,
    pairs.join(', '),
  )
  assert.equal(found.env, expected)
  assert.equal(found.labels, expected)
  assert.equal(found.command, SPELLINGS)
  assert.equal(podOf('      env: {A: "1.10", B: \'~\', C: ""}\n').env, { A: '1.10', B: '~', C: '' })
  assert.equal(podOf('      env:\n        A: &version 1.10\n        B: *version\n').env, {
    A: '1.10',
    B: '1.10',
  })
  assert.equal(podOf('', '1.10: a, 0755: b').labels, { '1.10': 'a', '0755': 'b' })
})

test('number and boolean fields are parsed as YAML defines', () => {
  const text = `${GOOD}count: 0x3\nplace: { constraints: [{ match: zone==1.10, soft: true, weight: 1e1 }], maxPerNode: ~ }\n`
  const { value } = readWorkloads(text, 'web.yaml')[0]!
  assert.equal((value as { count: number }).count, 3)
  assert.equal((value as { place: object }).place, {
    constraints: [{ match: 'zone==1.10', soft: true, weight: 10 }],
    maxPerNode: null,
  })
})

test('merge keys and x- extension fields work as in Compose', () => {
  const text = `
x-env: &env { VERSION: 1.10, MODE: base }
name: web
x-note: { any: [thing] }
pod:
  containers:
    - &main
      image: nginx
      x-owner: shop
      env: { <<: *env, MODE: own, x-kept: "1" }
    - { <<: [*main, { image: redis, command: [redis-server] }], name: cache, "<<": 1 }
`
  assert.match(refusalOf(text), /web\.yaml:11:78 {2}pod\.containers\[1\]\.<<: is not a known field/)
  const { value } = readWorkloads(text.replace(', "<<": 1', ''), 'web.yaml')[0]!
  const env = { VERSION: '1.10', MODE: 'own', 'x-kept': '1' }
  assert.equal(value, {
    name: 'web',
    pod: {
      containers: [
        { image: 'nginx', env },
        { name: 'cache', image: 'nginx', env, command: ['redis-server'] },
      ],
    },
  })
  assert.match(refusalOf(`${GOOD}<<: 5\n`), /<< requires a map or a list of maps/)
})

test('a command may span several lines, as in a shell', () => {
  const expected = ['server', '--bind', '0.0.0.0', '--workers', '2']
  const lines = (indent: string) => ['server \\', '--bind 0.0.0.0 \\', '--workers 2'].join(`\n${indent}`)
  for (const sign of ['|\n          ', '>\n          ', '']) {
    const { command } = podOf(`      command: ${sign}${lines('          ')}\n`)
    const split = splitWords(command as string)
    assert.equal(split.ok && split.words, expected, sign)
  }
})

test('input that is too large or too deeply nested is rejected quickly', () => {
  const many = (count: number, text: (at: number) => string): string =>
    Array.from({ length: count }, (_, at) => text(at)).join('')
  const cases: readonly (readonly [string, RegExp])[] = [
    [`name: web\npod: {labels: {${many(80_000, at => `l${at}: x,`)}}}`, /more than 20000 values/],
    [`name: web\npod:\n  labels:\n${many(60_000, at => `    l${at}: x\n`)}`, /more than 20000 values/],
    [`a: ${'['.repeat(10_000)}`, /deeper than 32 levels/],
    [`a: ${'{a: '.repeat(10_000)}`, /deeper than 32 levels/],
    [`a:\n  ${'- '.repeat(10_000)}a`, /deeper than 32 levels/],
    ['---\n'.repeat(100_000), /more than 100 documents/],
    ['#\n'.repeat(500_000), /more than 300000 YAML tokens/],
    ['}'.repeat(500_000), /Unexpected flow-map-end/],
  ]
  for (const [text, pattern] of cases) {
    const before = process.cpuUsage()
    assert.match(refusalOf(text), pattern)
    const { user } = process.cpuUsage(before)
    assert.ok(user < 3_000_000, `${pattern} took ${user / 1000} ms of CPU time`)
  }
})

test('a string that needs quotes gets an error that says so', () => {
  for (const text of ['a: b', '@home', '`x`', '*.example.com', '!secret'])
    assert.match(
      refusalOf(`${GOOD}      env:\n        A: ${text}\n`),
      /web\.yaml:6:\d+ .* must be quoted/,
      text,
    )
})

test('files of other tools and look-alike characters are reported first', () => {
  assert.match(
    refusalOf('services:\n  web: { image: nginx }\n'),
    /changed\nweb\.yaml:1:1 {2}belongs to a Compose file/,
  )
  assert.match(
    refusalOf('apiVersion: apps/v1\nkind: Deployment\n'),
    /changed\nweb\.yaml:1:1 {2}belongs to a Kubernetes/,
  )
  assert.match(refusalOf(`\`\`\`yaml\n${GOOD}\`\`\`\n`), /changed\nweb\.yaml:1:1 {2}is a Markdown code fence/)
  assert.match(
    refusalOf(GOOD.replace(': web', ':\u00a0web')),
    /changed\nweb\.yaml:1:6 {2}is a non-ASCII space/,
  )
  assert.match(refusalOf(GOOD.replace('nginx', '“nginx”')), /changed\nweb\.yaml:4:14 {2}is a typographic/)
  assert.match(
    refusalOf('{\n  // the shop\n  "name": "web"\n}'),
    /changed\nweb\.yaml:2:1 {2}is not a comment/,
  )
  assert.match(refusalOf(`${GOOD}# 5\u00a0“x”\ncount: lots\n`), /changed\nweb\.yaml:6:8 {2}count/)
})

test('an empty file and an oversized file are rejected', () => {
  assert.match(refusalOf('# nothing\n'), /contains no workload/)
  assert.match(refusalOf(`# ${'x'.repeat(1024 * 1024)}`), /larger than/)
})

test('the manual documents every field, and its examples are valid', () => {
  const read = (page: string) =>
    readFileSync(new URL(`../../../cli/docs/${page}.md`, import.meta.url), 'utf8')
  const manual = read('reference/workload-file')
  const withRules = manual + read('guides/site-rules')
  const names = Object.values(FIELDS).flat()
  assert.equal(
    names.filter(name => !new RegExp(`[\`.]${name}[\`.]`).test(withRules)),
    [],
  )
  const examples = [...manual.matchAll(/```yaml\n(.*?)```/gs)].map(match => match[1]!)
  const whole = examples.filter(text => text.includes('name: '))
  assert.is(whole.length, 2)
  for (const text of whole) assert.is(readWorkloads(text, 'web.yaml').length, 1)
})

test.run()
