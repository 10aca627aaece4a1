/** Decodes text files that users have saved: UTF-8 or UTF-16, with the line endings of any operating system. */
import { isUtf8 } from 'node:buffer'
import { Failure } from '../../node/diagnostics/errors.ts'

const LINE_FEED = 0x0a
const EXCERPT_LENGTH_MAX = 60

/** Returns the text with LF line endings and without a byte order mark. Throws E_INVALID for invalid UTF-8. */
export const textOf = (bytes: Uint8Array, file: string): string => {
  const encoding = detectEncoding(bytes)
  if (encoding === 'utf-8' && !isUtf8(bytes)) throw notUtf8(bytes, file)
  return new TextDecoder(encoding).decode(bytes).replace(/\r\n?/g, '\n')
}

/** UTF-16 without a byte order mark is detected by the NUL byte of its first character (YAML 1.2 §5.2). */
const detectEncoding = ([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' => {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : 'utf-8'
}

const notUtf8 = (bytes: Uint8Array, file: string): Failure => {
  let line = 1
  let start = 0
  let end = bytes.indexOf(LINE_FEED)
  while (end >= 0 && isUtf8(bytes.subarray(start, end))) {
    line++
    start = end + 1
    end = bytes.indexOf(LINE_FEED, start)
  }
  const text = new TextDecoder('windows-1252').decode(bytes.subarray(start, end < 0 ? undefined : end)).trim()
  return new Failure('E_INVALID', {
    message: `${file} was refused; nothing was changed\n${file}:${line}  is not UTF-8: ${text.slice(0, EXCERPT_LENGTH_MAX)}`,
    why: 'it was probably saved as Windows-1252 or Latin-1',
    try: `save it as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8 ${file === 'stdin' ? 'FILE' : file}`,
  })
}
