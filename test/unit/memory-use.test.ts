import { mkdtempSync, rmSync } from 'node:fs'
import module from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { keepCompiled, workerEnvironment } from '../../node/measures/memory-use.ts'

const runInWorker = (code: string, env: NodeJS.ProcessEnv): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const worker = new Worker(code, { eval: true, env })
    worker.once('message', resolve)
    worker.once('error', reject)
  })

const MODULE = new URL('../../node/measures/memory-use.ts', import.meta.url).href
const POST_ENVIRONMENT = `
  import('${MODULE}').then(({ workerEnvironment }) =>
    require('node:worker_threads').parentPort.postMessage(workerEnvironment()))`

const POST_CACHE_DIRECTORY = `
  const { getCompileCacheDir } = require('node:module')
  require('node:worker_threads').parentPort.postMessage(getCompileCacheDir() ?? 'none')`

test('a worker shares the compile cache of the daemon, and has none if the daemon has none', async () => {
  // This case runs in a worker, because the test process may have a compile cache.
  assert.equal(await runInWorker(POST_ENVIRONMENT, {}), {})
  const directory = mkdtempSync(join(tmpdir(), 'tutti-footprint-'))
  try {
    module.enableCompileCache(directory)
    assert.is(await runInWorker(POST_CACHE_DIRECTORY, workerEnvironment()), module.getCompileCacheDir())
    keepCompiled()
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
})

test.run()
