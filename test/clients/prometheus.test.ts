/**
 * A real Prometheus scrapes three nodes with the files that `tutti monitoring` writes, and promtool accepts those
 * files.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { issue } from '../../node/ca/cluster-ca.ts'
import { generateCluster } from '../../node/membership/generate-cluster.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { PROMETHEUS } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { run, until } from '../harness/run-command.ts'

const ADDRESS = '127.0.77.99:9090'
const HOST = 'shop.test'
const WITHIN_MS = 90_000
const POLL_MS = 250

type Series = { readonly metric: Readonly<Record<string, string>>; readonly value: readonly [number, string] }

const story = suite('prometheus')
let cluster: LocalCluster
let folder: string
let prometheus: ChildProcess

story.before(async () => {
  need(PROMETHEUS)
  cluster = await LocalCluster.start(3)
  folder = join(cluster.directory, 'prometheus')
  const [ash] = cluster.nodes as [(typeof cluster.nodes)[number]]
  await cluster.tutti(ash, ['run', '--name', 'sleeper', '--count', '2', '--', 'sleep', '600'])
  const { cert, key } = issue(generateCluster(Date.now()), { name: 'shop', hosts: [HOST], nowMs: Date.now() })
  const pair = [`--from-literal=tls.crt=${cert}`, `--from-literal=tls.key=${key}`]
  const shop = join(cluster.directory, 'shop.json')
  const pod = { containers: [{ command: ['sleep', '600'] }] }
  writeFileSync(shop, JSON.stringify({ name: 'shop', sites: [{ host: HOST, certificate: 'tls' }], pod }))
  for (const args of [
    ['secret', 'create', 'tls', ...pair],
    ['apply', '--detach', '-f', shop],
  ]) {
    const { code, stderr } = await cluster.tutti(ash, args)
    assert.is(code, 0, stderr)
  }
  const written = await cluster.tutti(ash, ['monitoring', folder])
  assert.is(written.code, 0, written.stderr)
  const flags = [`--config.file=${folder}/prometheus.yml`, `--storage.tsdb.path=${folder}/data`]
  prometheus = spawn('prometheus', [...flags, `--web.listen-address=${ADDRESS}`], { stdio: 'ignore' })
})

story.after(async () => {
  prometheus?.kill('SIGKILL')
  await cluster?.stop()
})

const runQuery = async (query: string): Promise<readonly Series[]> => {
  const response = await fetch(`http://${ADDRESS}/api/v1/query?query=${encodeURIComponent(query)}`)
  const { status, data, error } = (await response.json()) as {
    readonly status: string
    readonly data?: { readonly result: readonly Series[] }
    readonly error?: string
  }
  assert.is(status, 'success', `${query}: ${error}`)
  return data?.result ?? []
}

/** Nodes are scraped at different times, so after an election the leader's series are missing or doubled for a while. */
const awaitSeries = (query: string, isComplete: (found: readonly Series[]) => boolean): Promise<true> =>
  until(
    `the series of ${query}`,
    WITHIN_MS,
    async () => isComplete(await runQuery(query)) || null,
    undefined,
    POLL_MS,
  )

story('Prometheus discovers all nodes through one of them, and scrapes their metrics', async () => {
  const up = await until('three nodes to be up', WITHIN_MS, async () => {
    const found = await runQuery('up{job="tutti"} == 1').catch(() => [])
    return found.length === 3 ? found : null
  })
  assert.equal(up.map(({ metric }) => metric.node).sort(), ['ash', 'birch', 'cedar'])
  await awaitSeries('tutti_workload_healthy_pods{workload="sleeper"}', ([pods]) => pods?.value[1] === '2')
  await awaitSeries('tutti_raft_is_leader == 1', leaders => leaders.length === 1)
})

story('every metric in the rules and the dashboard exists', async () => {
  const texts = ['alerts.yml', 'grafana.json'].map(name => readFileSync(join(folder, name), 'utf8')).join()
  const names = new Set(texts.match(/\b(tutti_[a-z_]+|process_[a-z_]+)\b/g))
  assert.ok(names.size > 15)
  // Host processes share the host's network and disks, so they have no such counters.
  const containerOnly = /^tutti_container_(received|sent|read|written)_bytes_total$/
  // This cluster has no backups. test/unit/api/operations/volume-health.test.ts checks these names.
  const protection = /^tutti_(volume|state_backup)_/
  for (const name of names)
    if (!containerOnly.test(name) && !protection.test(name))
      await awaitSeries(name, found => found.length > 0)
})

story('promtool accepts the configuration, the rules and the metrics', async () => {
  const check = async (args: readonly string[], input?: string) => {
    const { code, stdout, stderr } = await run('promtool', ['check', ...args], {
      timeoutMs: 30_000,
      ...(input === undefined ? {} : { input }),
    })
    assert.equal([code, stderr], [0, ''], stdout + stderr)
  }
  await check(['config', join(folder, 'prometheus.yml')])
  await check(['rules', join(folder, 'alerts.yml')])
  const token = readFileSync(join(folder, 'token'), 'utf8')
  for (const { address } of cluster.nodes) {
    const response = await fetch(`http://${address}:7700/metrics`, {
      headers: { authorization: `Bearer ${token}` },
    })
    await check(['metrics'], await response.text())
  }
})

story(
  'certificates raise one alert late in their lifetime, even short-lived ones, and another when they expire',
  async () => {
    const DAY = 86_400
    /** For each certificate, the days since it became valid, and the days until it expires. */
    const lives = {
      fresh: [60, 30],
      late: [80, 10],
      short: [4, 2],
      'short-late': [5, 1],
      year: [335, 30],
      over: [90, -1],
    }
    const series = Object.entries(lives).flatMap(([host, [past = 0, left = 0]]) => [
      {
        series: `tutti_certificate_not_before_timestamp_seconds{host="${host}"}`,
        values: `${-past * DAY}x20`,
      },
      { series: `tutti_certificate_expiry_timestamp_seconds{host="${host}"}`, values: `${left * DAY}x20` },
    ])
    const firing = (alert: string, hosts: readonly string[]) => ({
      expr: `count by (host) (ALERTS{alertname="${alert}",alertstate="firing"})`,
      eval_time: '15m',
      exp_samples: hosts.map(host => ({ labels: `{host="${host}"}`, value: 1 })),
    })
    const checks = [
      firing('TuttiCertificateExpiring', ['late', 'short-late']),
      firing('TuttiCertificateExpired', ['over']),
    ]
    const tests = [{ interval: '1m', input_series: series, promql_expr_test: checks }]
    const file = join(folder, 'alerts.test.yml')
    writeFileSync(file, JSON.stringify({ rule_files: ['alerts.yml'], tests }))
    const { code, stdout, stderr } = await run('promtool', ['test', 'rules', file], { timeoutMs: 30_000 })
    assert.is(code, 0, stdout + stderr)
  },
)

story('failed and overdue backups and stale copies raise alerts, and healthy ones do not', async () => {
  const ALERTS = [
    ['TuttiVolumeBackupFailed', 'tutti_volume_backup_failed', 'volume'],
    ['TuttiVolumeBackupOverdue', 'tutti_volume_backup_overdue', 'volume'],
    ['TuttiStateBackupFailed', 'tutti_state_backup_failed', 'target'],
    ['TuttiStateBackupOverdue', 'tutti_state_backup_overdue', 'target'],
    ['TuttiVolumeCopyStale', 'tutti_volume_copy_stale', 'volume'],
    ['TuttiVolumeCopiesMissing', 'tutti_volume_missing_copies', 'volume'],
  ]
  const tests = ALERTS.map(([alert, metric, label]) => ({
    interval: '1m',
    input_series: ['good', 'bad'].map((name, value) => ({
      series: `${metric}{${label}="${name}"}`,
      values: `${value}x70`,
    })),
    promql_expr_test: [
      {
        expr: `count by (${label}) (ALERTS{alertname="${alert}",alertstate="firing"})`,
        eval_time: '65m',
        exp_samples: [{ labels: `{${label}="bad"}`, value: 1 }],
      },
    ],
  }))
  const file = join(folder, 'volume-alerts.test.yml')
  writeFileSync(file, JSON.stringify({ rule_files: ['alerts.yml'], tests }))
  const { code, stdout, stderr } = await run('promtool', ['test', 'rules', file], { timeoutMs: 30_000 })
  assert.is(code, 0, stdout + stderr)
})

story.run()
