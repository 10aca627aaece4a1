/** Runs `tutti demo` as a new user does, until its sample is healthy, and checks that Ctrl-C cleans up everything. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { connect } from 'node:net'
import * as assert from 'uvu/assert'
import { until } from '../harness/run-command.ts'

const HEALTHY_WITHIN_MS = 60_000
const GONE_WITHIN_MS = 30_000

export type DemoCommand = {
  readonly program: string
  readonly args: readonly string[]
  readonly directory: string
  readonly env?: NodeJS.ProcessEnv
  /** The uid and gid to run as. Defaults to those of this process. */
  readonly id?: number
}

export type Demo = {
  /** The parent of the nodes' data directories. */
  readonly directory: string
  readonly urls: readonly string[]
  readonly output: string
  /** Returns the pid of a node's daemon. Throws if it is not running. */
  pidOf(node: string): number
}

const start = (command: DemoCommand): { readonly child: ChildProcess; readonly output: () => string } => {
  const { program, args, directory, env = process.env, id } = command
  const child = spawn(program, args, {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'pipe'],
    env,
    ...(id === undefined ? {} : { uid: id, gid: id }),
  })
  let text = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (text += chunk))
  return { child, output: () => text }
}

/** Returns the processes whose working directory or command line is in the directory. */
const processesOf = (directory: string): number[] =>
  readdirSync('/proc')
    .filter(name => /^\d+$/.test(name))
    .map(Number)
    .filter(pid => pid !== process.pid && touches(pid, directory))

const touches = (pid: number, directory: string): boolean => {
  try {
    return readlinkSync(`/proc/${pid}/cwd`).startsWith(directory) || commandOf(pid).includes(directory)
  } catch {
    return false
  }
}

const commandOf = (pid: number): string => readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')

const isListening = (address: string): Promise<boolean> =>
  new Promise(resolve => {
    const [host, port] = address.split(':') as [string, string]
    const socket = connect(Number(port), host)
    socket.on('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', () => resolve(false))
  })

const pidIn = (directory: string, node: string): number => {
  const pid = processesOf(directory).find(one => commandOf(one).includes(`start --name ${node}`))
  assert.ok(pid !== undefined, `${node} runs`)
  return pid
}

export const withDemo = async (command: DemoCommand, body: (demo: Demo) => Promise<void>): Promise<void> => {
  const { child, output } = start(command)
  const ended = new Promise<number | null>(resolve => child.once('exit', resolve))
  try {
    await until(
      'the sample to be healthy',
      HEALTHY_WITHIN_MS,
      () => {
        if (child.exitCode !== null) throw new Error(`the demo exited: ${output()}`)
        return /Ctrl-C stops everything/.test(output()) ? true : null
      },
      output,
    )
    const directory = /unix:(\S+)\/ash\/tutti\.sock/.exec(output())?.[1] as string
    // Skips the dashboard's URL, which has a path.
    const urls = [...new Set(output().match(/http:\/\/127\.0\.0\.\d:\d+(?![\d/])/g))]
    assert.match(output(), /web {4}3\/3 healthy/)
    assert.is(urls.length, 4, `the service and its pods: ${output()}`)
    await body({ directory, urls, output: output(), pidOf: node => pidIn(directory, node) })
    child.kill('SIGINT')
    await until('the demo to exit', GONE_WITHIN_MS, () => (child.exitCode === null ? null : true), output)
    assert.is(await ended, 0, output())
    assert.is(existsSync(directory), false, 'its files are gone')
    assert.equal(processesOf(directory), [], 'its processes are gone')
    for (const address of ['127.0.0.1:7700', '127.0.0.1:7701', '127.0.0.2:7701', '127.0.0.3:7701'])
      assert.is(await isListening(address), false, address)
  } finally {
    child.kill('SIGINT')
    await ended
  }
}
