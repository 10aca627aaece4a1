/** Validates the settings of a backup target. Pure. */
import { invalid } from '../../diagnostics/errors.ts'
import type { Credentials, TargetRecord } from '../records.ts'

export type TargetSettings = Omit<TargetRecord, 'sealed'> & { readonly credentials: Credentials }

export type TargetRequest = Omit<TargetRecord, 'sealed'> & Credentials

export type TargetAddress =
  | { readonly type: 'directory'; readonly path: string }
  | { readonly type: 's3' }
  | {
      readonly type: 'sftp'
      readonly user: string
      readonly host: string
      readonly port: number
      readonly path: string
    }

const URL_LENGTH_MAX = 1_024
const TEXT_LENGTH_MAX = 16_384
const S3 = /^s3:(https?:\/\/)?([\w.-]+|\[[\da-f:]+\])(:\d{1,5})?(\/[\w.=+-]+)+$/i
const SFTP = /^sftp:(\w[\w.-]*)@(\w[\w.-]*):()(.+)$/
const SFTP_URL = /^sftp:\/\/(\w[\w.-]*)@(\w[\w.-]*|\[[\da-fA-F:]+\])(?::(\d{1,5}))?\/(.+)$/
const HOST_KEY = /(?:^|\s)((?:ssh|ecdsa|sk)-[\w@.-]+ AAAA[A-Za-z0-9+/]+=*)(?:\s|$)/

/** The error does not repeat the URL, which may contain a password. */
export const parseTargetUrl = (url: string): TargetAddress => {
  const isPlain = url.length <= URL_LENGTH_MAX && !/\p{C}/u.test(url) && !url.split('/').includes('..')
  if (isPlain && /^\/./.test(url)) return { type: 'directory', path: url }
  if (isPlain && S3.test(url)) return { type: 's3' }
  const [, user, host, port, path] = (isPlain && (SFTP_URL.exec(url) ?? SFTP.exec(url))) || []
  if (user && host && path && Number(port) <= 65_535)
    return { type: 'sftp', user, host: host.replace(/[[\]]/g, ''), port: Number(port) || 22, path }
  throw invalid({
    message: 'this is not the URL of a backup target',
    why: 'a target is an S3 bucket, an SFTP server or an absolute path, and its URL contains no password',
    try: 's3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, sftp://USER@HOST:PORT//PATH or /mnt/backups',
  })
}

/** Returns the settings in their stored form. Throws E_INVALID for a missing setting, and for one without effect. */
export const validateTarget = (request: TargetRequest): TargetSettings => {
  const url = request.url.replace(/(?<=.)\/+$/, '')
  const address = parseTargetUrl(url)
  const { url: _, region, hostKeys, caCertificate, ...credentials } = request
  const options = [
    {
      name: 'an access key id',
      value: credentials.accessKeyId,
      type: 's3',
      from: 'set AWS_ACCESS_KEY_ID, or add --credentials FILE',
    },
    {
      name: 'a secret key',
      value: credentials.secretAccessKey,
      type: 's3',
      from: 'set AWS_SECRET_ACCESS_KEY, or add --credentials FILE',
    },
    { name: 'a region', value: region, type: 's3' },
    { name: 'a CA certificate', value: caCertificate, type: 's3' },
    { name: 'a private SSH key', value: credentials.sshKey, type: 'sftp', from: 'add --ssh-key FILE' },
    {
      name: "the server's host key",
      value: hostKeys?.join('\n'),
      type: 'sftp',
      from: 'save the output of ssh-keyscan HOST, check it, and add --host-key FILE',
    },
  ]
  for (const { name, value, type, from } of options) {
    if (type !== address.type && value !== undefined) throw invalid(`only ${type}: targets accept ${name}`)
    if (type === address.type && from !== undefined && !value)
      throw invalid({ message: `an ${type}: target requires ${name}`, try: from })
    if (value !== undefined && (value.length > TEXT_LENGTH_MAX || value.includes('\0')))
      throw invalid(`${name} must be text of at most ${TEXT_LENGTH_MAX} characters`)
  }
  return {
    url,
    credentials,
    ...(region === undefined ? {} : { region }),
    ...(caCertificate === undefined ? {} : { caCertificate }),
    ...(hostKeys === undefined ? {} : { hostKeys: parseHostKeys(hostKeys) }),
  }
}

/** Accepts the lines of a `.pub` file, of `known_hosts` and of ssh-keyscan. */
const parseHostKeys = (lines: readonly string[]): readonly string[] => {
  const keys = lines.filter(line => !/^\s*[#@]/.test(line)).flatMap(line => HOST_KEY.exec(line)?.[1] ?? [])
  if (keys.length > 0) return keys
  throw invalid({ message: 'the host key is not a public SSH key', try: 'ssh-keyscan HOST prints it' })
}
