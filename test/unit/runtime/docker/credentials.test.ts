/** Which registry credentials are tried for an image. The cases of key matching are those of Kubernetes' keyring. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type FoundAuth, findAuth, withEachAuth } from '../../../../node/runtime/images/credentials.ts'

const test = suite<{ directory: string }>('credentials')

test.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-credentials-'))
})
test.after.each(({ directory }) => rmSync(directory, { recursive: true, force: true }))

/** Builds a Docker config in which the user name of each entry is its key. */
const authsOf = (keys: readonly string[]): string =>
  JSON.stringify({ auths: Object.fromEntries(keys.map(key => [key, { username: key, password: 'x' }])) })

const usersOf = ({ auth, others = [] }: FoundAuth): readonly (string | undefined)[] =>
  [auth, ...others].flatMap(one => (one === null ? [] : [one.username]))

/** Returns the users that a workload's pull secrets yield, on a machine without credentials. */
const usersBySecrets = async (image: string, ...secrets: readonly (readonly string[])[]) =>
  usersOf(
    await findAuth(
      image,
      { DOCKER_CONFIG: '/nowhere' },
      secrets.map((keys, position) => ({ name: `secret-${position}`, text: authsOf(keys) })),
    ),
  )

test('keys of Docker Hub are found however they are written', async () => {
  for (const key of [
    'docker.io',
    'index.docker.io',
    'https://index.docker.io/v1/',
    'https://index.docker.io/v2/',
    'https://index.docker.io',
    'https://docker.io/',
  ])
    for (const image of ['nginx', 'team/app:1', 'docker.io/team/app', 'index.docker.io/team/app@sha256:00'])
      assert.equal(await usersBySecrets(image, [key]), [key], `${key} for ${image}`)
  assert.equal(await usersBySecrets('quay.io/a', ['docker.io', 'index.docker.io']), [])
  assert.equal(await usersBySecrets('nginx', ['index.docker.io', 'docker.io']), ['docker.io'])
})

test('the key with the longest path comes first, and all matching keys are tried', async () => {
  const keys = ['ghcr.io', 'ghcr.io/team-a', 'ghcr.io/team-b', 'ghcr.io/team-b/app']
  assert.equal(await usersBySecrets('ghcr.io/team-a/app:1', keys), ['ghcr.io/team-a', 'ghcr.io'])
  assert.equal(await usersBySecrets('ghcr.io/team-b/app/x', keys), [
    'ghcr.io/team-b/app',
    'ghcr.io/team-b',
    'ghcr.io',
  ])
  assert.equal(await usersBySecrets('ghcr.io/other', keys.slice(1)), [])
  assert.equal(await usersBySecrets('docker.io/team/app', ['docker.io', 'docker.io/team']), [
    'docker.io/team',
    'docker.io',
  ])
})

test('keys are ranked across secrets', async () => {
  const found = await usersBySecrets('ghcr.io/team/app', ['*.io', 'ghcr.io'], ['ghcr.io/team'], ['quay.io'])
  assert.equal(found, ['ghcr.io/team', 'ghcr.io', '*.io'])
})

test('the host of a key may have a glob pattern in each label', async () => {
  for (const [key, image, fits] of [
    ['*.kubernetes.io', 'prefix.kubernetes.io/a', true],
    ['prefix.*.io', 'prefix.kubernetes.io/a', true],
    ['prefix.kubernetes.*', 'prefix.kubernetes.io/a', true],
    ['*-good.kubernetes.io', 'prefix-good.kubernetes.io/a', true],
    ['https://*.kubernetes.io/v1/', 'prefix.kubernetes.io/a', true],
    ['*.kubernetes.io/blah', 'prefix.kubernetes.io/blah', true],
    ['prefix.*.io:1111/foo', 'prefix.kubernetes.io:1111/foo/bar', true],
    ['*.dkr.ecr.*.amazonaws.com', '12.dkr.ecr.eu-west-1.amazonaws.com/a', true],
    ['registry-[0-9].example.com', 'registry-7.example.com/a', true],
    ['registry-?.example.com', 'registry-7.example.com/a', true],
    ['*.kubernetes.io', 'kubernetes.io/a', false],
    ['*.*.kubernetes.io', 'prefix.kubernetes.io/a', false],
    ['k*.io', 'quay.io/a', false],
    ['prefix.*.io/foo', 'prefix.kubernetes.io:1111/foo/bar', false],
    ['*.kubernetes.io:1234', 'prefix.kubernetes.io:1111/a', false],
    ['registry-[0-9.example.com', 'registry-7.example.com/a', false],
    ['a+b.example.com', 'aab.example.com/a', false],
  ] as const)
    assert.equal(await usersBySecrets(image, [key]), fits ? [key] : [], `${key} for ${image}`)
})

test("the machine's own credentials come after those of the workload", async ({ directory }) => {
  writeFileSync(join(directory, 'config.json'), authsOf(['https://ghcr.io/v1/', 'https://quay.io/v1/team']))
  const given = [{ name: 'pull', text: authsOf(['ghcr.io']) }]
  const environment = { DOCKER_CONFIG: directory }
  assert.equal(usersOf(await findAuth('ghcr.io/a', environment, given)), ['ghcr.io', 'https://ghcr.io/v1/'])
  assert.equal(
    usersOf(await findAuth('quay.io/other', environment, given)),
    ['https://quay.io/v1/team'],
    'the host is enough for docker login',
  )
})

test('a legacy secret with top-level keys is read, and an invalid secret hides no other', async () => {
  const given = [
    { name: 'broken', text: '{' },
    { name: 'old', text: '{"ghcr.io": {"username": "ann", "password": "x"}}' },
  ]
  const find = (image: string) => findAuth(image, { DOCKER_CONFIG: '/nowhere' }, given)
  assert.equal(usersOf(await find('ghcr.io/a')), ['ann'])
  assert.match((await find('quay.io/a')).lookupError ?? '', /"broken" is not valid JSON/)
})

test('a credential helper for Docker Hub is found under any name of Docker Hub', async ({ directory }) => {
  const helper = join(directory, 'docker-credential-shelf')
  writeFileSync(
    helper,
    '#!/bin/sh\nread -r name\necho "{\\"Username\\":\\"$name\\",\\"Secret\\":\\"x\\"}"\n',
    { mode: 0o700 },
  )
  const environment = { DOCKER_CONFIG: directory, PATH: `${directory}:/bin:/usr/bin` }
  for (const key of ['https://index.docker.io/v1/', 'index.docker.io', 'docker.io']) {
    writeFileSync(join(directory, 'config.json'), JSON.stringify({ credHelpers: { [key]: 'shelf' } }))
    assert.equal(usersOf(await findAuth('nginx', environment)), ['https://index.docker.io/v1/'], key)
    assert.equal(usersOf(await findAuth('quay.io/a', environment)), [])
  }
})

test('the next credentials are tried when the registry rejects the first', async () => {
  const auth = (username: string) => ({ serveraddress: 'ghcr.io', username })
  const found = { auth: auth('old'), others: [auth('new'), auth('spare')], lookupError: null }
  const tried: (string | undefined)[] = []
  const pull = (accepted: string) =>
    withEachAuth(
      found,
      async one => {
        tried.push(one?.username)
        if (one?.username !== accepted) throw new Error(`denied: ${one?.username}`)
        return accepted
      },
      () => true,
    )
  assert.is(await pull('new'), 'new')
  assert.equal(tried.splice(0), ['old', 'new'])
  assert.is(await pull('nobody').catch(thrown => thrown.message), 'denied: spare')
})

test.run()
