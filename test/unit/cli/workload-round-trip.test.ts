import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { yamlOf } from '../../../cli/output/yaml.ts'
import { FIELDS } from '../../../node/dialects/native/manifest/workload-fields.ts'
import { parseWorkload, readWorkloads } from '../../harness/docs/workload-schema.ts'

test('a workload from the API or from -o yaml parses back to the same spec', async () => {
  const text = `
name: trip
kind: service
count: 2
pod:
  labels: { app: trip, version: 1.10 }
  containers:
    - name: server
      image: ~
      command: [server, "a b"]
      env: { MODE: "a b", N: 1.10, YES: yes }
      ports: [{ name: admin, container: 0, host: 81, protocol: tcp }, "8080:80"]
      resources: { cpu: 0.1, memory: 64Mi }
      health: { http: { path: /, port: 80 }, interval: 1m30s, timeout: 1s, startPeriod: 0, threshold: 3, delaysReadiness: false }
    - { name: tcp, command: redis, socketActivation: true, blockingSockets: true, startsOnConnection: true, ports: [6379], health: { tcp: true, port: 6379 } }
    - { name: echo, command: cat, socketActivation: true, startsForEachConnection: true, connectionsMax: 9, connectionsMaxPerSource: 2, socketStreams: [stdin, stdout], ports: [7] }
    - name: log
      command: log
      socketActivation: all
      socketFiles: { /run/log/main.sock: { type: datagram, mode: "0660", directoryMode: 0750, user: log, group: adm, removeOnStop: true, position: 0 }, "@log": {} }
      ports: [514/udp]
    - { name: exec, command: redis, health: { exec: redis-cli ping } }
    - { name: prepare, role: init, image: nginx, command: "true" }
    - name: full
      image: nginx:1.27
      imageDigest: sha256:${'0123456789abcdef'.repeat(4)}
      pullPolicy: always
      registryCredentials: [registry]
      entrypoint: /start.sh -v
      workingDir: /srv
      user: 1000:0010
      groups: [audio, 0020]
      envFrom: [shop, { config: db, prefix: DB_ }, { name: PASS, config: db, key: pass, optional: true }, { name: POD, podInfo: pod.name }]
      expandVariables: true
      ports: [{ container: 9090, internal: true }, { container: 9443, hostAddress: 127.0.0.1 }]
      mounts:
        - { path: /data, volume: data, perSlot: true, subPath: "1.10", readOnly: true }
        - { path: /media, volume: media, nfs: "10.0.0.5:/exports/media" }
        - path: /db
          volume: db
          replicas: 2
          maxDataLoss: 4m30s
          copyEvery: 20s
          backup:
            schedule: hourly
            timeZone: Europe/Berlin
            target: offsite
            keep: { last: 1, hourly: 2, daily: 3, weekly: 4, monthly: 5, yearly: 6 }
            before: [dump, "1.10"]
            after: [rm, "a b"]
            container: full
            pause: false
        - { path: /tmp, emptyDir: tmp, memory: 1500k, options: [noexec] }
        - { path: /log, hostPath: /var/log, create: directory, propagation: host-to-container }
        - { path: /etc/db, config: db, keys: { pass: 0600 }, mode: 0440, user: 10:20, optional: true }
        - { path: /etc/pod, podInfo: { name: pod.name }, texts: { note: "1.10" } }
        - path: /etc/all
          projected: [shop, { config: db, keys: { pass: 0600 }, mode: 0440 }, { podInfo: { name: pod.name } }]
      volumes: [cache:/cache]
      downloads: [https://files.example.com/a.tgz, { url: https://files.example.com/b, name: bin/b, isExecutable: true }, { url: https://files.example.com/c.tgz, isKept: true }, { url: https://files.example.com/d.tgz, extract: false }]
      limits: { cpu: 2, memory: 0 }
      ulimits: { nofile: "1024:unlimited" }
      readiness: { http: { path: /ready, port: 9090, tls: true, headers: { Version: 1.10 } }, initialDelay: 2s, successThreshold: 2 }
      extraHealth: { check-2: { tcp: 9090, interval: 5s }, disk: { exec: df } }
      startup: { grpc: { port: 9090, service: shop }, onFailure: report }
      hooks: { postStart: { exec: "echo 1.10" }, preStop: { sleep: 5s } }
      stopSignal: SIGINT
      tty: true
      stdin: once
      security:
        privileged: true
        allowPrivilegeEscalation: true
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        capAdd: [NET_ADMIN]
        capDrop: [ALL]
        devices: [{ hostPath: /dev/fuse, path: /dev/fuse, permissions: r }]
        profiles: [seccomp=unconfined]
      dockerOptions: { ShmSize: 1000 }
    - { name: hooked, image: nginx, ports: [81], hooks: { preStop: { http: { path: /stop, port: 81 } } } }
  hostname: trip-$(SLOT)
  subdomain: shop
  fullHostname: true
  hostAliases: { db: 10.0.0.5 }
  dns: { servers: [10.0.0.1], search: [shop], options: ["ndots:2"] }
  networks: [{ name: default, aliases: [trip, 1.10.example] }]
  hostNamespaces: [ipc]
  sharedPidNamespace: true
  stopGrace: 1m
  activeDeadline: 2h
  sysctls: { net.core.somaxconn: 1024 }
  templateMark: "1"
  serviceAccount: web
  serviceAccountToken: true
  serviceVariables: true
labels: { team: 007 }
dependsOn: [db]
dependsOnSuccess: [db]
dependsOnOptional: [db]
stopsWith: [db]
networks: [{ name: back, aliases: [1.10.example] }]
place:
  strategy: binpack
  constraints:
    - { match: zone != attic, soft: true, weight: 7 }
    - disk == ssd ~30
    - exists gpu ~
    - rack in a,b
    - rack notin c
    - node.name =~ ^a
    - { match: size > 10, negated: true }
  anyOf: [[zone == eu, exists gpu], zone == us]
  tolerations: [{ key: gpu, value: 1.10, effect: no-schedule }]
  podAffinity:
    - { selector: self, topologyKey: zone, maxSkew: 1 }
    - { selector: [app == shop], topologyKey: node.name, atLeast: 1, atMost: 3, soft: true, weight: 9 }
  spread: [zone]
  maxPerNode: 2
  regions: [eu, 1.10]
  standby: 50 %
  rebalance: false
restart: { policy: on-failure, backoff: 1s, backoffMax: 1m, attempts: 4 }
update:
  parallelism: 25%
  order: start-first
  surge: 2
  minReady: 7s
  delay: 1s
  onFailure: pause
  maxFailures: 20%
  deadline: never
  canary: 1
  blueGreen: false
  partition: 1
  keepsRelabelled: true
maxUnavailable: 10%
priority: -5
unreachable: { replaceAfter: never, stopAfter: 90s }
autoscale:
  { min: 2, max: 10, cpu: 70%, memory: 80%, connections: 2.5, downAfter: 2m, query: { url: 'http://10.0.0.5:9090', query: sum(jobs), value: 50 } }
sleepAfter: 20m
service:
  ports: [{ name: admin, port: 80, target: 8080, published: 8090, protocol: tcp }, "53:9090/tcp", 6379]
  address: 10.84.7.7
  affinity: 1m
  balance: least-connections
  localOnly: true
  publishNotReady: true
  proxyProtocol: true
sites:
  - { host: shop.example.com, path: /a, exact: true, port: admin, stripPath: true, sticky: true, https: optional, certificate: tls }
  - example.com
  - { host: www.example.com, redirect: example.com }
  # The output has all that follows in rules:
  - host: admin.example.com
    pathPattern: ^/v[12]
    trustedProxies: 10.0.0.0/8
    hsts: { maxAge: 365d, includeSubdomains: true, preload: true }
    responseHeaders: { x-version: 1.10, Server: "" }
    requestHeaders: { x-mode: 010 }
    denyIps: 10.0.0.1
    allowIps: [10.0.0.0/8, "::1"]
    rateLimit: { rate: 5/1500ms, burst: 2 }
    redirect: [{ pattern: /old$, to: /new, status: 302 }, { pattern: /older$, to: /new }]
    cors: { origins: "*", methods: PUT, headers: X-A, exposeHeaders: X-B, credentials: true, maxAge: 1h }
    bodyLimit: 10M
    basicAuth: { users: "me:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M=", secret: users, key: auth, realm: 1.10, userHeader: X-User, removeHeader: true }
    forwardAuth: { url: "http://auth/check", requestHeaders: Cookie, responseHeaders: X-Group, signIn: /login }
    rewrite: { pattern: ^/v1, to: "" }
    compress: true
allowFrom: [web, shop/api]
---
name: store
ordered: true
pod: { keepContainers: true, containers: [{ image: shop }] }
---
name: nightly
kind: batch
parallelism: 2
activeDeadline: 1h
ttlAfterEnd: 0
schedule:
  cron: 0 3 * * *
  timeZone: Europe/Berlin
  startWithin: 10m
  overlap: replace
  suspended: true
  keep: { succeeded: 0, failed: 5 }
parameters: { DAY: ~, LEVEL: 1.10 }
pod: { containers: [{ image: shop }] }
---
name: report
kind: batch
schedule: { after: [nightly] }
pod: { containers: [{ image: shop }] }
---
name: sweep
kind: batch
schedule: { cron: [0 3 * * *, 30 7 * * SAT], initialDelay: 3m, interval: 1h, delay: 10m }
pod: { containers: [{ image: shop }] }
`
  const unmentioned = Object.values(FIELDS).flatMap(names => names.filter(name => !text.includes(`${name}:`)))
  assert.equal(unmentioned, [], 'the file above uses every field')
  const specOf = (value: unknown): unknown => {
    const parsed = parseWorkload(value)
    return parsed.ok ? parsed.spec : parsed.issues
  }
  const specs = readWorkloads(text, 'trip.yaml').map(({ value }) => specOf(value))
  for (const spec of specs) {
    assert.equal(specOf(spec), spec)
    const item = { name: 'trip', kind: 'service', running: 2, spec }
    for (const output of [{ apiVersion: 'tutti/v1', items: [item] }, item]) {
      const again = readWorkloads(yamlOf(output), 'again.yaml')
      assert.equal(specOf(again[0]!.value), spec)
    }
  }
  const [spec] = specs
  assert.is((spec as { count: number }).count, 2)
  const item = { name: 'trip', spec }
  const wrong = yamlOf({ items: [item, { name: 'ash' }] }).replace('backoffMs: 1000', 'backoffMs: soon')
  assert.throws(
    () => readWorkloads(wrong, 'wrong.yaml'),
    /restart\.backoff: must be a duration[\s\S]*contains no workload/,
  )
})

test.run()
