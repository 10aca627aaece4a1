/** The pages whose commands `pages.ts` runs. The tidy test checks that no example and no command of the README is left out. */

/** `cli/examples/notes` is missing, because the tutorial deploys it. */
export const PAGES_RUN: readonly string[] = [
  'README.md',
  ...['kubernetes', 'queue-worker', 'static-site', 'wordpress'].map(name => `cli/examples/${name}/README.md`),
]

/** The section of the README that needs a running cluster. */
export const CLIENTS_HEADING = 'One cluster, every client'
