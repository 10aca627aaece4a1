/** SPDY/3.1 header blocks (section 2.6.10): name/value pairs, compressed in one zlib stream per connection. */
import { constants, createInflate } from 'node:zlib'

const WORDS =
  'options head post put delete trace accept accept-charset accept-encoding accept-language accept-ranges age allow authorization cache-control connection content-base content-encoding content-language content-length content-location content-md5 content-range content-type date etag expect expires from host if-match if-modified-since if-none-match if-range if-unmodified-since last-modified location max-forwards pragma proxy-authenticate proxy-authorization range referer retry-after server te trailer transfer-encoding upgrade user-agent vary via warning www-authenticate method get status'
const PAIRS = ['200 OK', 'version', 'HTTP/1.1', 'url', 'public', 'set-cookie', 'keep-alive', 'origin']
const TEXT =
  '100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.'

const withLength = (text: string): Buffer => {
  const bytes = Buffer.alloc(4 + text.length, text, 'latin1')
  bytes.writeUInt32BE(text.length)
  bytes.write(text, 4, 'latin1')
  return bytes
}

/** SPDY's preset zlib dictionary. zlib identifies it by checksum, so it must match byte for byte. */
const DICTIONARY = Buffer.concat([
  ...[...WORDS.split(' '), ...PAIRS].map(withLength),
  Buffer.from(TEXT, 'latin1'),
])

const BLOCK_BYTES_MAX = 64 * 1024

/** Header values by lower-case name. */
export type Headers = Readonly<Record<string, string>>

export type HeaderReader = {
  /** Must be called for every block of the connection, in order. Rejects if the block is malformed. */
  read(block: Uint8Array): Promise<Headers>
  close(): void
}

export const createHeaderReader = (): HeaderReader => {
  const inflate = createInflate({ dictionary: DICTIONARY, flush: constants.Z_SYNC_FLUSH })
  let block: Buffer[] = []
  let byteCount = 0
  inflate.on('data', (chunk: Buffer) => {
    block.push(chunk)
    byteCount += chunk.byteLength
    if (byteCount > BLOCK_BYTES_MAX) inflate.destroy(new Error('the headers are too large'))
  })
  return {
    read: compressed =>
      new Promise((resolve, reject) => {
        inflate.once('error', reject)
        inflate.write(compressed, () => {
          inflate.off('error', reject)
          // Drain any output that is still buffered.
          while (inflate.read() !== null);
          const bytes = Buffer.concat(block)
          block = []
          byteCount = 0
          resolve(parseHeaders(bytes))
        })
      }),
    close: () => void inflate.destroy(),
  }
}

const parseHeaders = (block: Buffer): Headers => {
  let at = 0
  const number = (): number => {
    at += 4
    return block.readUInt32BE(at - 4)
  }
  const text = (): string => {
    const length = number()
    at += length
    return block.toString('utf8', at - length, at)
  }
  const headers: Record<string, string> = {}
  for (let left = number(); left > 0; left--) {
    const name = text()
    headers[name.toLowerCase()] = text()
  }
  return headers
}

/** The header of a zlib stream without a preset dictionary. */
const STREAM_HEAD = [0x78, 0x01]
/** A stored deflate block with a header count of 0, followed by an empty block (sync flush). */
const NO_HEADERS = [0x00, 0x04, 0x00, 0xfb, 0xff, 0, 0, 0, 0, 0x00, 0x00, 0x00, 0xff, 0xff]

/** Builds an empty header block. Replies never have headers, so the server needs no compressor. */
export const emptyBlock = (isFirst: boolean): Uint8Array =>
  Uint8Array.from(isFirst ? [...STREAM_HEAD, ...NO_HEADERS] : NO_HEADERS)
