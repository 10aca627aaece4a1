/** Workload files, Compose files, annotations and flags state a volume's policy in one vocabulary. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Flags } from '../../../../cli/command.ts'
import { readPolicyFlags } from '../../../../cli/commands/volume/policy-flags.ts'
import { parseVolumePolicy } from '../../../../node/api/manifests/volume-policy.ts'
import {
  readPolicyAnnotations,
  writePolicyAnnotations,
} from '../../../../node/api/manifests/volume-policy-text.ts'
import { issueText, parseWorkload } from '../../../../node/dialects/native/workload-file.ts'
import type { VolumePolicy } from '../../../../scheduler/index.ts'
import { read, refusalOf, specOf } from './projects.ts'

const directory = mkdtempSync(join(tmpdir(), 'tutti-policies-'))
test.after(() => rmSync(directory, { recursive: true, force: true }))

const BACKUP = { keep: { daily: 7, weekly: 4 }, before: ['sh', '-c', 'dump > all'], pause: false } as const
const FIELDS = { replicas: 2, maxDataLoss: '1m', copyEvery: '5s', backup: { schedule: 'daily', ...BACKUP } }
const POLICY: VolumePolicy = {
  replicas: 2,
  maxDataLossMs: 60_000,
  copyEveryMs: 5_000,
  backup: { schedule: '0 3 * * *', ...BACKUP },
}

const parseMounts = (...mounts: readonly object[]) =>
  parseWorkload({ name: 'db', pod: { containers: [{ image: 'postgres', mounts }] } })
const DATA = { path: '/data', volume: 'data' }

const compose = (volume: object, services: object = { db: { image: 'postgres', volumes: ['data:/data'] } }) =>
  read(directory, { 'compose.yml': JSON.stringify({ services, volumes: { data: volume } }) })

test('every source gives the same policy, and a spec parses to itself', () => {
  const parsed = parseMounts({ ...DATA, ...FIELDS })
  assert.ok(parsed.ok, JSON.stringify(parsed))
  assert.equal(parsed.spec.volumePolicies, [{ volume: 'data', policy: POLICY }])
  assert.equal(parsed.spec.pod.containers[0]!.mounts, [{ path: '/data', source: { volume: 'data' } }])
  assert.equal(parseWorkload(parsed.spec), parsed)
  assert.equal(specOf(compose({ 'x-tutti': FIELDS }), 'db').volumePolicies, [
    { volume: 'data', policy: { ...POLICY, backup: { ...POLICY.backup, container: 'main' } } },
  ])
  assert.equal(readPolicyAnnotations(writePolicyAnnotations(POLICY), 'annotations'), POLICY)
  const flags = { backup: 'daily', keep: 'daily=7,weekly=4', before: "sh -c 'dump > all'", pause: 'false' }
  const fields = readPolicyFlags(new Flags({ ...flags, replicas: '2', maxDataLoss: '1m', copyEvery: '5s' }))
  assert.equal(parseVolumePolicy(fields), { ok: true, policy: POLICY })
})

test('the flag value none removes a setting', () => {
  assert.equal(readPolicyFlags(new Flags({ backup: 'none', maxDataLoss: 'none' })), {
    backup: null,
    maxDataLoss: null,
  })
  assert.match(
    refusalOf(() => readPolicyFlags(new Flags({ backup: 'none', keep: '3' }))),
    'cannot be combined',
  )
})

test('errors name the field on its mount', () => {
  const cases = [
    [{ backup: 'often' }, '.backup.schedule: must be hourly, daily, weekly, monthly or a cron expression'],
    [{ backup: { schedule: 'daily', kep: 3 } }, '.backup.kep: is not a known field — did you mean "keep"?'],
    [{ backup: { schedule: 'daily', keep: 0 } }, '.backup.keep: must retain at least one backup'],
    [{ backup: { schedule: 'daily', before: 'dump > all' } }, '.backup.before: has >, which needs a shell'],
    [{ maxDataLoss: '1m' }, '.maxDataLoss: requires a standby copy'],
    [{ replicas: 2, maxDataLoss: '5s' }, '.maxDataLoss: must be at least'],
    [{ volume: undefined, emptyDir: 'tmp', backup: 'daily' }, ': has backup, which belongs to a volume'],
  ] as const
  for (const [fields, expected] of cases) {
    const parsed = parseMounts({ ...DATA, ...fields })
    assert.match(
      parsed.ok ? 'accepted' : issueText(parsed.issues[0]!),
      `pod.containers[0].mounts[0]${expected}`,
    )
  }
  const twice = parseMounts({ ...DATA, backup: 'daily' }, { ...DATA, path: '/again', backup: 'hourly' })
  assert.match(twice.ok ? 'accepted' : issueText(twice.issues[0]!), 'another policy than an earlier mount')
})

test('in a Compose file, one service gets the policy, and hooks name it if several write the volume', () => {
  const mounting = (mount: string) => ({ image: 'postgres', volumes: [mount] })
  const services = { app: mounting('data:/data:ro'), db: mounting('data:/data'), web: mounting('data:/data') }
  const carriers = (backup: object) => {
    const project = compose({ 'x-tutti': { backup: { schedule: 'daily', ...backup } } }, services)
    return Object.keys(services).filter(service => specOf(project, service).volumePolicies)
  }
  assert.equal(carriers({}), ['db'])
  assert.equal(carriers({ before: 'sync', container: 'web' }), ['web'])
  assert.match(
    refusalOf(() => carriers({ before: 'sync' })),
    'needs container',
  )
  assert.match(
    refusalOf(() => carriers({ before: 'sync', container: 'cache' })),
    'must be a service that mounts',
  )
})

test("a Compose volume's invalid x-tutti is rejected with its path", () => {
  assert.match(
    refusalOf(() => compose({ 'x-tutti': { replica: 2 } })),
    /volumes\.data\.x-tutti\.replica is not .*"replicas"/,
  )
  const onNfs = {
    driver_opts: { type: 'nfs', o: 'addr=192.0.2.1', device: ':/data' },
    'x-tutti': { replicas: 2 },
  }
  assert.match(
    refusalOf(() => compose(onNfs)),
    'cannot be combined with driver',
  )
})

test.run()
