/** The worker thread that verifies passwords. bcrypt can take seconds, and must not block the daemon's event loop. */
import { timingSafeEqual } from 'node:crypto'
import { parentPort } from 'node:worker_threads'
import apacheMd5 from 'apache-md5'
import { compareSync } from 'bcryptjs'
import type { PasswordCheck } from './htpasswd.ts'

/** The package's types declare a default export that its CommonJS module does not have. */
const hashMd5 = apacheMd5 as unknown as (password: string, salt: string) => string

const verify = ({ scheme, hash, password }: PasswordCheck): boolean => {
  const bytes = Buffer.from(password)
  // bcryptjs rejects the `2x` revision, which differs from `2a` only for non-ASCII passwords.
  if (scheme === 'bcrypt')
    return compareSync(
      bytes.toString(),
      hash.replace(/^\$2x/, () => '$2a'),
    )
  const [computed, stored] = [Buffer.from(hashMd5(bytes.toString('latin1'), hash)), Buffer.from(hash)]
  return computed.length === stored.length && timingSafeEqual(computed, stored)
}

parentPort?.on('message', (check: PasswordCheck) => parentPort?.postMessage(verify(check)))
