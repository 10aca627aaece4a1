/**
 * Engines take any text as the name of a network, and the cluster only letters, digits and `_ . : @ -`. Others are written there as `@` and
 * their bytes: `my net` is `my@20net`. Pure.
 */

/** Names begin with a letter or digit. Another sign at the start stands behind this. */
const START = 'n@00'
const OTHERS = /[^\w.:@/-]|@(?=[0-9a-f]{2})/gu

const codeOf = (sign: string): string =>
  [...Buffer.from(sign)].map(byte => `@${byte.toString(16).padStart(2, '0')}`).join('')

/** `text`: may have a namespace. */
export const keptName = (text: string): string => {
  const at = text.indexOf('/') + 1
  const own = text.slice(at).replace(OTHERS, codeOf)
  return `${text.slice(0, at)}${/^[A-Za-z0-9]/.test(own) || own === '' ? '' : START}${own}`
}

export const shownName = (name: string): string =>
  name.includes('@')
    ? name
        .replace(START, '')
        .replace(/(?:@[0-9a-f]{2})+/g, codes => Buffer.from(codes.replaceAll('@', ''), 'hex').toString())
    : name
