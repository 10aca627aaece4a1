/**
 * Reduces the memory of an idle node. Most of it is left over from loading the code: the TypeScript type stripper, and
 * the garbage of about eight hundred modules.
 */
import module from 'node:module'
import { dirname } from 'node:path'

/**
 * Returns the environment variables that let a worker thread find Node's compile cache. Without the cache it would load
 * the type stripper, which needs 20 MB.
 */
export const workerEnvironment = (): Record<string, string> => {
  const directory = module.getCompileCacheDir()
  // `getCompileCacheDir` returns a version-specific subdirectory, but the variable must name its parent.
  return directory === undefined ? {} : { NODE_COMPILE_CACHE: dirname(directory) }
}

/**
 * Collects the garbage from startup. It blocks briefly, so call it in each thread after loading and before serving
 * requests. It has no effect unless the daemon was started by `cli/bin.mjs`, which exposes `gc`.
 */
export const dropStartGarbage = (): void => {
  globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' })
}

/** Saves the compile cache of this thread now. Otherwise a node that is killed would never save it. */
export const keepCompiled = (): void => module.flushCompileCache()
