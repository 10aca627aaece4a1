/** The configuration of etcd and kube-apiserver that the compatibility tests and the API benchmark share. */
import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

export type Flags = Readonly<Record<string, string | number>>

export const formatFlags = (flags: Flags): readonly string[] =>
  Object.entries(flags).map(([name, value]) => `--${name}=${value}`)

export const ACCOUNT_KEY_FILE = 'account.key'
const TOKENS_FILE = 'tokens.csv'

/** Writes the files that `apiServerFlags` names into the server's working directory. `token` is that of an admin. */
export const writeCredentials = (directory: string, token: string): void => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const key = privateKey.export({ type: 'pkcs1', format: 'pem' })
  writeFileSync(join(directory, ACCOUNT_KEY_FILE), key, { mode: 0o600 })
  writeFileSync(join(directory, TOKENS_FILE), `${token},admin,admin,system:masters\n`, { mode: 0o600 })
}

/** The addresses of one etcd node. Each is a URL. */
export const etcdUrlFlags = (clients: string, peers: string): Flags => ({
  'listen-client-urls': clients,
  'advertise-client-urls': clients,
  'listen-peer-urls': peers,
  'initial-advertise-peer-urls': peers,
})

export const apiServerFlags = (host: string, port: number, etcdPort: number): Flags => ({
  'etcd-servers': `http://${host}:${etcdPort}`,
  'bind-address': host,
  'secure-port': port,
  'service-cluster-ip-range': '10.96.0.0/16',
  'token-auth-file': TOKENS_FILE,
  'authorization-mode': 'RBAC',
  'service-account-issuer': 'https://kubernetes.default.svc',
  'service-account-key-file': ACCOUNT_KEY_FILE,
  'service-account-signing-key-file': ACCOUNT_KEY_FILE,
})
