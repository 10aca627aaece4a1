/** Parses the lines and hashes of htpasswd files (httpd.apache.org/docs/2.4/misc/password_encryptions.html). Pure. */

/** Caddy's default cost. A verification at this cost takes over a second, and each increment doubles the time. */
export const BCRYPT_COST_MAX = 14
const BCRYPT = /^\$2[abxy]\$(\d\d)\$[./A-Za-z0-9]{53}$/
const MD5 = /^\$(?:apr1|1)\$[^$]{1,8}\$[./A-Za-z0-9]{22}$/
const SHA1 = /^\{SHA\}[+/A-Za-z0-9]{27}=$/

/** A password verification that is too slow for the event loop, and is sent to a worker thread. */
export type PasswordCheck = {
  readonly scheme: 'bcrypt' | 'md5'
  readonly hash: string
  readonly password: Uint8Array
}

/** Returns null if the hash format is not supported. */
export const schemeOf = (hash: string): 'bcrypt' | 'md5' | 'sha1' | null => {
  const cost = Number(BCRYPT.exec(hash)?.[1])
  if (cost >= 4 && cost <= BCRYPT_COST_MAX) return 'bcrypt'
  return MD5.test(hash) ? 'md5' : SHA1.test(hash) ? 'sha1' : null
}

/**
 * Parses `name:hash`, optionally followed by `:comment`. Returns null unless the line has a user with a supported hash.
 */
export const parseUser = (line: string): readonly [name: string, hash: string] | null => {
  const [name = '', hash = ''] = line.trim().split(':', 2)
  // Rejects comment lines, and names with control characters, because the name may become a header value.
  return /^[^#\p{Cc}]\P{Cc}*$/u.test(name) && schemeOf(hash) !== null ? [name, hash] : null
}
