// A load balancer as Marathon users build one: on each event it lists the tasks, and reloads HAProxy with a new
// configuration. Arguments: comma-separated servers, a token, the folder for its files, and the port to listen on.
import { execFileSync, spawn } from 'node:child_process'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const [, , list, token, folder, port] = process.argv
const servers = list.split(',')
const headers = { authorization: `token=${token}` }
const file = join(folder, 'haproxy.cfg')
let haproxy = null
let last = ''

const configure = tasks => {
  const lines = tasks
    .filter(
      task => task.state === 'TASK_RUNNING' && (task.healthCheckResults ?? []).every(({ alive }) => alive),
    )
    .map(
      task => `  server ${task.id.replace(/\W/g, '_')} ${task.host}:${task.ports[0]} check inter 200 fall 1`,
    )
    .toSorted()
  return `global
  stats socket ${join(folder, 'haproxy.sock')} mode 600 level admin expose-fd listeners
  hard-stop-after 10s
defaults
  mode http
  timeout connect 500
  timeout client 10s
  timeout server 10s
  retries 5
  option redispatch 1
  retry-on all-retryable-errors
listen app
  bind 127.0.0.1:${port}
${lines.join('\n')}
`
}

const refresh = async server => {
  const { tasks } = await (await fetch(`${server}/v2/apps/shop/web/tasks`, { headers })).json()
  const text = configure(tasks)
  if (text === last || !text.includes('  server ')) return
  last = text
  writeFileSync(`${file}.new`, text)
  renameSync(`${file}.new`, file)
  execFileSync('haproxy', ['-c', '-q', '-f', file])
  if (haproxy === null) haproxy = spawn('haproxy', ['-W', '-q', '-f', file], { stdio: 'ignore' })
  else haproxy.kill('SIGUSR2')
}

const follow = async server => {
  const accept = 'text/event-stream'
  const response = await fetch(`${server}/v2/events`, { headers: { ...headers, accept } })
  await refresh(server)
  // A chunk with several events needs only one refresh.
  for await (const _ of response.body) await refresh(server)
}

process.on('SIGTERM', () => {
  haproxy?.kill('SIGTERM')
  process.exit(0)
})
for (let next = 0; ; next++) {
  await follow(servers[next % servers.length]).catch(() => undefined)
  await new Promise(done => setTimeout(done, 50))
}
