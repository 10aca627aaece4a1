/** The launchers of this clone, for tests that start `tutti`. */
import { fileURLToPath } from 'node:url'

export const LAUNCHER = fileURLToPath(new URL('../../../cli/bin.mjs', import.meta.url))

/** The launcher for nodes: the bundled program if the test runner has built it, which starts in half the time. */
export const NODE_LAUNCHER = process.env.TUTTI_TEST_PROGRAM ?? LAUNCHER
