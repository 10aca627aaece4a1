/** Real servers for backup targets, on loopback. They need their own network namespace, because their ports are fixed. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { SEAWEEDFS, SSH, SSHD } from '../prerequisites/catalog.ts'
import { need } from '../prerequisites/prerequisite.ts'
import { must, until } from '../run-command.ts'

const READY_WITHIN_MS = 120_000

const accepts = (port: number): Promise<true | null> =>
  new Promise(resolve => {
    const socket = connect(port, '127.0.0.1', () => resolve(socket.destroy() && true))
    socket.on('error', () => resolve(null))
  })

const serve = async (command: string, args: readonly string[], isReady: () => Promise<true | null>) => {
  const child: ChildProcess = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  const kill = (): void => void child.kill('SIGKILL')
  process.on('exit', kill)
  const exited = once(child, 'exit')
  let log = ''
  child.stderr?.on('data', chunk => {
    log = (log + chunk).slice(-4_000)
  })
  await until(`${command} to be ready`, READY_WITHIN_MS, isReady, () => log, 200)
  return async (): Promise<void> => {
    kill()
    await exited
  }
}

/** Writes an SSH key pair to `path` and `path.pub`. */
export const createSshKey = (path: string): { readonly secret: string; readonly public: string } => {
  need(SSH)
  must('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path])
  return { secret: readFileSync(path, 'utf8'), public: readFileSync(`${path}.pub`, 'utf8') }
}

/** sshd runs as `daemon` in a user namespace, so it needs no account or directory for privilege separation. */
export const startSftpServer = async (directory: string) => {
  const port = 2_222
  const [host, user] = [createSshKey(join(directory, 'host')), createSshKey(join(directory, 'user'))]
  const config = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${directory}/host`,
    `AuthorizedKeysFile ${directory}/user.pub`,
    'StrictModes no',
    'PidFile none',
    'Subsystem sftp internal-sftp',
  ]
  writeFileSync(join(directory, 'sshd_config'), `${config.join('\n')}\n`)
  const args = [
    '--map-user=daemon',
    '--map-group=daemon',
    need(SSHD),
    '-De',
    '-f',
    `${directory}/sshd_config`,
  ]
  const stop = await serve('unshare', args, () => accepts(port))
  const path = join(directory, 'sftp')
  return {
    url: `sftp://daemon@127.0.0.1:${port}/${path}`,
    path,
    sshKey: user.secret,
    hostKey: host.public,
    stop,
  }
}

/** SeaweedFS, which requires these credentials. */
export const startS3Server = async (directory: string) => {
  const [accessKey, secretKey] = ['tutti-test', 'wJalrXUtnFEMI-test-secret']
  const identities = [{ name: 'backups', credentials: [{ accessKey, secretKey }], actions: ['Admin'] }]
  mkdirSync(join(directory, 's3'))
  writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities }))
  const args = [
    ...['server', `-dir=${directory}/s3`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false'],
    ...['-master.volumeSizeLimitMB=16', '-volume.max=32', '-volume.minFreeSpace=0', '-master.raftHashicorp'],
    ...['-s3', `-s3.config=${directory}/s3.json`],
  ]
  // The master assigns a file id only once a volume server has registered.
  const stores = (): Promise<true | null> =>
    fetch('http://127.0.0.1:9333/dir/assign').then(
      async response => (await response.text()).includes('"fid"') || null,
      () => null,
    )
  const stop = await serve(need(SEAWEEDFS), args, async () => (await accepts(8_333)) && stores())
  const env = { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey }
  return { url: 's3:http://127.0.0.1:8333/backups', env, stop }
}
