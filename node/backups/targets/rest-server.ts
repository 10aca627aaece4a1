/**
 * Serves one repository on this node's disk with version 2 of restic's REST protocol
 * (https://restic.readthedocs.io/en/stable/100_references.html#rest-backend). The files have restic's plain layout, so
 * `restic -r DIRECTORY` reads them. A file appears only when it is complete, verified and durable.
 */
import { createHash, randomUUID } from 'node:crypto'
import { link, mkdir, open, readdir, rm, stat, unlink } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { measureSpareBytes } from './disk-reserve.ts'

const TYPES = ['data', 'index', 'keys', 'locks', 'snapshots']
const ID = /^[0-9a-f]{64}$/
const V2 = 'application/vnd.x.restic.rest.v2'
/** Holds the uploads in progress, within the repository. */
const UPLOADS = 'tmp'
/** An upload that was not written to for this long was left by a crash. */
const UPLOAD_AGE_MS_MAX = 3_600_000
const STATUS_BY_CODE: Readonly<Record<string, number>> = { ENOENT: 404, ENOSPC: 507, EDQUOT: 507 }

export const serveRepository = async (
  root: string,
  request: IncomingMessage,
  response: ServerResponse,
  measure = measureSpareBytes,
): Promise<void> => {
  const status = await route(root, request, response, measure).catch(
    ({ code = '' }: NodeJS.ErrnoException) => STATUS_BY_CODE[code] ?? 500,
  )
  if (status === null) return
  if (response.headersSent) return void response.destroy()
  // restic reads the status only after it has sent the whole body.
  if (!request.readableEnded) await new Promise(done => request.resume().on('end', done).on('close', done))
  response.writeHead(status, { 'content-length': 0 }).end()
}

/** Returns the status of an empty response, or null if the response was sent. */
const route = async (
  root: string,
  request: IncomingMessage,
  response: ServerResponse,
  measure: typeof measureSpareBytes,
): Promise<number | null> => {
  const { method, url = '' } = request
  if (method === 'POST' && url === '/?create=true') {
    for (const type of TYPES) await makeDurably(join(root, type))
    return 200
  }
  const [, type = '', name = '', ...rest] = url.split('/')
  if (method === 'GET' && TYPES.includes(type) && name === '') {
    response.setHeader('content-type', V2).end(JSON.stringify(await list(join(root, type))))
    return null
  }
  if (url !== '/config' && !(TYPES.includes(type) && ID.test(name) && rest.length === 0)) return 400
  const path = join(root, type, type === 'data' ? name.slice(0, 2) : '', name)
  if (method === 'GET' || method === 'HEAD') return send(path, request, response)
  if (method === 'DELETE') return unlink(path).then(() => 200)
  if (method !== 'POST') return 405
  // Only data counts, so that a full repository can still be locked and pruned.
  if (type === 'data' && (await measure(root)) < Number(request.headers['content-length'] ?? 0)) return 507
  if (type === 'locks') await removeOldUploads(root)
  return receive(root, path, name, request)
}

const list = async (directory: string): Promise<readonly { name: string; size: number }[]> => {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true }).catch(ifMissing([]))
  const files = []
  for (const { name, parentPath } of entries.filter(entry => ID.test(entry.name))) {
    const found = await stat(join(parentPath, name)).catch(ifMissing(null))
    if (found !== null) files.push({ name, size: found.size })
  }
  return files
}

const send = async (
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<number | null> => {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const [range, first = 0, last] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.range ?? '') ?? []
    const [start, end] = [Number(first), Math.min(size - 1, last ? Number(last) : size)]
    if (range !== undefined && start > end && size > 0) return 416
    if (range !== undefined && size > 0) {
      response.statusCode = 206
      response.setHeader('content-range', `bytes ${start}-${end}/${size}`)
    }
    response.setHeader('content-length', size === 0 ? 0 : end - start + 1)
    if (request.method === 'HEAD' || size === 0) response.end()
    else await pipeline(file.createReadStream({ start, end, autoClose: false }), response)
    return null
  } finally {
    await file.close()
  }
}

/** Never replaces a file. Each file but `config` is named by the SHA-256 of its content, so a repetition succeeds. */
const receive = async (root: string, path: string, id: string, request: IncomingMessage): Promise<number> => {
  const upload = join(root, UPLOADS, randomUUID())
  await makeDurably(dirname(upload))
  const file = await open(upload, 'wx', 0o600)
  try {
    const hash = createHash('sha256')
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      hash.update(chunk)
      await file.writeFile(chunk)
    }
    if (id !== '' && hash.digest('hex') !== id) return 400
    await file.sync()
    await makeDurably(dirname(path))
    const isNew = await link(upload, path).then(
      () => true,
      (thrown: NodeJS.ErrnoException) => (thrown.code === 'EEXIST' ? false : Promise.reject(thrown)),
    )
    await syncDirectory(dirname(path))
    return isNew || id !== '' ? 200 : 403
  } finally {
    await file.close()
    await rm(upload, { force: true })
  }
}

const removeOldUploads = async (root: string): Promise<void> => {
  for (const name of await readdir(join(root, UPLOADS)).catch(ifMissing([]))) {
    const path = join(root, UPLOADS, name)
    const found = await stat(path).catch(ifMissing(null))
    if (found !== null && Date.now() - found.mtimeMs > UPLOAD_AGE_MS_MAX) await rm(path, { force: true })
  }
}

const makeDurably = async (directory: string): Promise<void> => {
  const first = await mkdir(directory, { recursive: true, mode: 0o700 })
  if (first === undefined) return
  for (let made = directory; made.length >= first.length; made = dirname(made))
    await syncDirectory(dirname(made))
}

const syncDirectory = async (path: string): Promise<void> => {
  const directory = await open(path)
  await directory.sync().finally(() => directory.close())
}

const ifMissing =
  <T>(value: T) =>
  (thrown: NodeJS.ErrnoException): T => {
    if (thrown.code === 'ENOENT') return value
    throw thrown
  }
