/**
 * Escapes network names. Docker allows any string, but the cluster allows only letters, digits and `_ . : @ -`. Each
 * byte of any other character is stored as `@` and two hexadecimal digits: `my net` becomes `my@20net`. Pure.
 */

/** Stored names must start with a letter or digit, so any other name gets this prefix. */
const START = 'n@00'
const ESCAPED = /[^\w.:@/-]|@(?=[0-9a-f]{2})/gu

const escapeChar = (char: string): string =>
  [...Buffer.from(char)].map(byte => `@${byte.toString(16).padStart(2, '0')}`).join('')

/** `text` may have a namespace prefix, which is not escaped. */
export const escapeName = (text: string): string => {
  const at = text.indexOf('/') + 1
  const own = text.slice(at).replace(ESCAPED, escapeChar)
  return `${text.slice(0, at)}${/^[A-Za-z0-9]/.test(own) || own === '' ? '' : START}${own}`
}

export const unescapeName = (name: string): string =>
  name.includes('@')
    ? name
        .replace(START, '')
        .replace(/(?:@[0-9a-f]{2})+/g, codes => Buffer.from(codes.replaceAll('@', ''), 'hex').toString())
    : name
