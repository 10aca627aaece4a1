// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ComposeOptions,
  type ComposeProject,
  readCompose,
} from '../../../../cli/compose/read-compose.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'

const test = suite<{ directory: string }>('variables of compose files', { directory: '' })
test.before.each(context => {
  context.directory = join(mkdtempSync(join(tmpdir(), 'compose-')), 'shop')
})
test.after.each(({ directory }) => rmSync(dirname(directory), { recursive: true }))

type Files = Readonly<Record<string, string | Buffer>>

/** `mains` are the project's top-level files, which may include the others. */
const read = (
  directory: string,
  files: Files,
  options: Partial<ComposeOptions> = {},
  mains: readonly string[] = ['compose.yml'],
): ComposeProject => {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return readCompose(new Map(mains.map(name => [join(directory, name), String(files[name])])), {
    projectName: null,
    profiles: [],
    envFiles: [],
    environment: {},
    ...options,
  })
}

type Container = {
  readonly image: string
  readonly env: Readonly<Record<string, string>>
  readonly mounts?: readonly { readonly hostPath?: string }[]
}
const containerOf = ({ name, workloads }: ComposeProject, service = 'web'): Container => {
  const found = workloads.find(workload => workload.name === `${name}/${service}`)
  assert.ok(found, `${service} is a workload`)
  return (found.pod as unknown as { readonly containers: readonly [Container] }).containers[0]
}

const refusalOf = (act: () => unknown): string => {
  try {
    act()
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return (thrown as Failure).message
  }
  throw new Error('it was not rejected')
}

test('a variable comes from the shell, else from the last file that sets it', ({ directory }) => {
  const files = {
    'compose.yml': 'services: { web: { image: "x:$TAG-$MORE" } }',
    '.env': 'TAG=dot\nMORE=$TAG',
    'a.env': 'TAG=a\nMORE=a',
    'b.env': 'MORE=${TAG}b',
  }
  const imageOf = (options: Partial<ComposeOptions>) => containerOf(read(directory, files, options)).image
  const envFiles = [join(directory, 'a.env'), join(directory, 'b.env')]
  assert.is(imageOf({}), 'x:dot-dot')
  assert.is(imageOf({ environment: { TAG: 'shell' } }), 'x:shell-shell')
  assert.is(imageOf({ envFiles }), 'x:a-ab')
  assert.is(imageOf({ envFiles, environment: { TAG: '' } }), 'x:-b')
  assert.is(imageOf({ environment: { COMPOSE_ENV_FILES: envFiles.join(',') } }), 'x:a-ab')
  assert.is(imageOf({ environment: { COMPOSE_DISABLE_ENV_FILE: 'true' } }), 'x:-')
})

test('env files may be UTF-8, with or without a BOM, or UTF-16', ({ directory }) => {
  const text = 'A=é\r\nB="x"\r\n'
  const utf16 = Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(text, 'utf16le')])
  const compose = 'services: { web: { image: x, env_file: a.env } }'
  for (const bytes of [text, `\ufeff${text}`, utf16])
    assert.equal(containerOf(read(directory, { 'compose.yml': compose, 'a.env': bytes })).env, {
      A: 'é',
      B: 'x',
    })
})

test('a directory named .env is ignored', ({ directory }) => {
  const files = { 'compose.yml': 'services: { web: { image: x } }', '.env/pyvenv.cfg': 'home = /usr/bin' }
  assert.is(containerOf(read(directory, files)).image, 'x')
})

test('the project name is available as COMPOSE_PROJECT_NAME', ({ directory }) => {
  const imageOf = (head: string, options: Partial<ComposeOptions> = {}) =>
    containerOf(
      read(
        directory,
        { 'compose.yml': `${head}services: { web: { image: "x:$COMPOSE_PROJECT_NAME" } }` },
        options,
      ),
    ).image
  assert.is(imageOf(''), 'x:shop')
  assert.is(imageOf('name: ${TOWN:-rome}\n'), 'x:rome')
  assert.is(imageOf('name: rome\n', { projectName: 'bonn' }), 'x:bonn')
})

test('environment takes precedence over env_file, and a later file knows the variables of an earlier one', ({
  directory,
}) => {
  const project = read(directory, {
    'compose.yml': `
services:
  web:
    image: x
    env_file: [a.env, { path: b.env }, { path: none.env, required: false }, { path: raw.env, format: raw }]
    environment: { OWN: own, UNSET: , PASSED: }
`,
    '.env': 'PROJECT=project\nPASSED=passed',
    'a.env': 'A=1\nOWN=a\nUNSET=a\nPASSED=a\nFROM_OWN=$OWN',
    'b.env': 'B=${A}2\nC=$PROJECT\nPROJECT',
    'raw.env': 'RAW="$A" # x\nOWN',
  })
  assert.equal(containerOf(project).env, {
    A: '1',
    B: '12',
    C: 'project',
    FROM_OWN: 'own',
    OWN: 'own',
    PASSED: 'passed',
    PROJECT: 'project',
    RAW: '"$A" # x',
  })
})

test("an included project has its own directory and .env, and the parent's variables take precedence", ({
  directory,
}) => {
  const project = read(directory, {
    'compose.yml': `
include:
  - sub/compose.yaml
  - { path: [other/a.yaml, other/b.yaml], project_directory: deep, env_file: [other/x.env, other/y.env] }
services:
  web: { image: "web:$TAG-$SUB", volumes: ["./data:/d"] }
  more: { extends: sub }
`,
    '.env': 'TAG=top',
    'sub/compose.yaml':
      'services: { sub: { image: "sub:$TAG-$SUB", env_file: s.env, environment: [SUB], volumes: ["./data:/d"] } }',
    'sub/.env': 'TAG=sub\nSUB=sub',
    'sub/s.env': 'S=$SUB',
    'other/a.yaml': 'services: { other: { image: "other:$X-$Y", volumes: ["./data:/d"] } }',
    'other/b.yaml': 'services: { other: { environment: { Y: "$Y" } } }',
    'other/x.env': 'X=1',
    'other/y.env': 'Y=${X}2',
  })
  const pathOf = (service: string) => containerOf(project, service).mounts?.[0]?.hostPath
  assert.equal([containerOf(project).image, pathOf('web')], ['web:top-', join(directory, 'data')])
  const { image, env } = containerOf(project, 'sub')
  assert.equal(
    [image, env, pathOf('sub')],
    ['sub:top-sub', { SUB: 'sub', S: 'sub' }, join(directory, 'sub/data')],
  )
  assert.is(containerOf(project, 'more').image, 'sub:top-sub')
  const other = containerOf(project, 'other')
  assert.equal(
    [other.image, other.env, pathOf('other')],
    ['other:1-12', { Y: '12' }, join(directory, 'deep/data')],
  )
})

test('relative paths in all files resolve against the directory of the first file', ({ directory }) => {
  const files = {
    'compose.yml': 'services: { web: { image: x } }',
    'prod/compose.yml': 'services: { web: { env_file: a.env, volumes: ["./data:/d"] } }',
    'a.env': 'A=1',
  }
  const { env, mounts } = containerOf(read(directory, files, {}, ['compose.yml', 'prod/compose.yml']))
  assert.equal([env, mounts?.[0]?.hostPath], [{ A: '1' }, join(directory, 'data')])
})

test('missing or invalid env files are rejected with their position', ({ directory }) => {
  const refusal = refusalOf(() =>
    read(directory, {
      'compose.yml': `
include: [{ path: sub.yaml, env_file: none.env, colour: red }]
services:
  web:
    image: x
    env_file: [{ path: a.env, format: json }, bad.env, none.env, { path: a.env, needed: true }]
`,
      'sub.yaml': 'services: {}',
      'a.env': 'A=1',
      'bad.env': 'A=1\nno pair',
    }),
  )
  for (const line of [
    /compose\.yml:2:\d+ {2}include\.0\.env_file names \S+none\.env, and there is no such file/,
    /compose\.yml:2:\d+ {2}include\.0\.colour is not a known field/,
    /compose\.yml:6:\d+ {2}services\.web\.env_file\.0\.format must be raw, got "json"/,
    /compose\.yml:6:\d+ {2}services\.web\.env_file\.1 names \S+bad\.env, of which line 2 is not NAME=VALUE/,
    /compose\.yml:6:\d+ {2}services\.web\.env_file\.2 names \S+none\.env, and there is no such file/,
    /compose\.yml:6:\d+ {2}services\.web\.env_file\.3\.needed is not a known field/,
  ])
    assert.match(refusal, line)
})

test.run()
