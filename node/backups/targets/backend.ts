/** Builds restic's environment and options for a repository in S3, on an SFTP server or in a local directory. */
import { stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure, invalid, unreachable } from '../../diagnostics/errors.ts'
import type { ResticAccess } from '../restic/run.ts'
import { parseTargetUrl, type TargetAddress, type TargetSettings } from './settings.ts'

export type Backend = Omit<ResticAccess, 'subject'>

const SSH_ALIAS = 'tutti-target'

/** `scratch` is a private directory for files that restic and ssh read. The caller deletes it. */
export const prepareBackend = async (
  settings: TargetSettings,
  path: string,
  scratch: string,
): Promise<Backend> => {
  const address = parseTargetUrl(settings.url)
  switch (address.type) {
    case 'directory':
      await checkDirectory(address.path)
      return localBackend(join(address.path, path))
    case 's3':
      return prepareS3(settings, path, scratch)
    case 'sftp':
      return prepareSftp(settings, address, path, scratch)
    default:
      return unreachable(address)
  }
}

export const localBackend = (path: string): Backend => ({
  env: { RESTIC_REPOSITORY: `local:${path}` },
  options: [],
  secrets: [],
})

/** A target's directory is never created, because it may belong on a disk that is not mounted. */
export const checkDirectory = async (path: string): Promise<void> => {
  if ((await stat(path).catch(() => null))?.isDirectory()) return
  throw new Failure('E_BACKUP_FAILED', {
    message: `the backup directory ${path} does not exist on this node`,
    why: 'each node writes its backups to its own directory of that name',
    try: 'create or mount it on every node',
  })
}

const prepareS3 = async (settings: TargetSettings, path: string, scratch: string): Promise<Backend> => {
  const { url, region, caCertificate, credentials } = settings
  const { accessKeyId = '', secretAccessKey = '' } = credentials
  const caFile = join(scratch, 'ca.pem')
  if (caCertificate !== undefined) await writeFile(caFile, caCertificate)
  return {
    env: {
      RESTIC_REPOSITORY: `${url}/${path}`,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      ...(region === undefined ? {} : { AWS_DEFAULT_REGION: region }),
    },
    options: caCertificate === undefined ? [] : ['--cacert', caFile],
    secrets: [secretAccessKey],
  }
}

/** ssh reads none of the machine's configuration, keys or known hosts. */
const prepareSftp = async (
  { hostKeys = [], credentials }: TargetSettings,
  address: Extract<TargetAddress, { type: 'sftp' }>,
  path: string,
  scratch: string,
): Promise<Backend> => {
  if (/[,'"%$\\\n]/.test(scratch))
    throw invalid(`SFTP targets require a data directory without , ' " % $ or \\ in its path`)
  const config = [
    `HostName ${address.host}`,
    `Port ${address.port}`,
    `User ${address.user}`,
    `IdentityFile "${scratch}/key"`,
    'IdentitiesOnly yes',
    'IdentityAgent none',
    'BatchMode yes',
    'LogLevel ERROR',
    `HostKeyAlias ${SSH_ALIAS}`,
    `UserKnownHostsFile "${scratch}/known_hosts"`,
    'GlobalKnownHostsFile /dev/null',
    'StrictHostKeyChecking yes',
    'UpdateHostKeys no',
    'ConnectTimeout 20',
    'ServerAliveInterval 15',
    'ServerAliveCountMax 8',
  ]
  const files = {
    config,
    key: [credentials.sshKey?.trim()],
    known_hosts: hostKeys.map(key => `${SSH_ALIAS} ${key}`),
  }
  for (const [name, lines] of Object.entries(files))
    await writeFile(join(scratch, name), `${lines.join('\n')}\n`, { mode: 0o600 })
  const sshLog = join(scratch, 'ssh.log')
  return {
    env: { RESTIC_REPOSITORY: `sftp:${SSH_ALIAS}:${address.path}/${path}` },
    options: ['-o', `sftp.command=ssh -F '${scratch}/config' -E '${sshLog}' ${SSH_ALIAS} -s sftp`],
    secrets: [],
    sshLog,
  }
}
