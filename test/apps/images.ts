/** Images of real software, built from Debian's packages. Engines get them in advance, as they would pull them from a registry. */
import { fileURLToPath } from 'node:url'
import type { Host } from '../chaos/host.ts'
import { POSTGRESQL_ROOT, PYTHON_ROOT, WORDPRESS_ROOT } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { runDocker } from './platforms/docker.ts'

const PATH = 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

const importRoot = (host: Host, archive: string, name: string): Promise<string> =>
  runDocker(host, ['import', '--change', PATH, archive, `tutti-test/${name}`])

const build = (host: Host, name: string, tag = `tutti-test/${name}`): Promise<string> => {
  const folder = fileURLToPath(new URL(`images/${name}`, import.meta.url))
  return runDocker(host, ['build', '--tag', tag, folder])
}

/** `tutti-test/python`: Python with the libraries of all applications, Redis and nginx. */
export const loadPythonImage = async (host: Host): Promise<void> => {
  await importRoot(host, need(PYTHON_ROOT), 'python')
}

/** `tutti-test/postgresql`, `tutti-test/mariadb` and `tutti-test/wordpress`. Each has a `HEALTHCHECK`, and exposes one port. */
export const loadServerImages = async (host: Host): Promise<void> => {
  await importRoot(host, need(POSTGRESQL_ROOT), 'postgresql-root')
  await importRoot(host, need(WORDPRESS_ROOT), 'wordpress-root')
  for (const name of ['postgresql', 'mariadb', 'wordpress']) await build(host, name)
}

/**
 * Builds the stand-in for a public image from `images/public/`, under the public name. It has the same program, paths
 * and environment variables, as far as the examples use them. The host must have the images that it is built on.
 */
export const loadStandIn = async (host: Host, image: string): Promise<void> => {
  await build(host, `public/${image.split(':')[0]}`, image)
}
