/** The `dcos` command. Its last release is from 2017, so it needs pinned libraries and a shim to run on a current Python. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Prerequisite } from './prerequisite.ts'
import { pythonPackage } from './registries.ts'

/** Python 3.10 removed these aliases from `collections`. */
const SHIM = `import collections
import collections.abc
for name in collections.abc.__all__:
    setattr(collections, name, getattr(collections.abc, name))
`

const PACKAGES = [
  ...['dcoscli==0.6.1', 'dcos==0.6.1', 'sseclient==0.0.19', 'retrying==1.3.3', 'pkginfo==1.2.1'],
  ...['PyJWT==1.4.2', 'prettytable==0.7.2', 'pager==3.3', 'jsonschema==2.6.0', 'docopt==0.6.2'],
  ...['toml==0.10.2', 'six==1.17.0', 'pygments==2.19.2', 'setuptools==59.8.0', 'requests==2.32.3'],
  ...['urllib3==2.2.3', 'idna==3.10', 'certifi==2024.8.30', 'charset-normalizer==3.4.0'],
  ...['cryptography==43.0.3', 'cffi==1.17.1', 'pycparser==2.22'],
]

export const dcosCommand = (): Prerequisite<string> =>
  pythonPackage('dcoscli', '0.6.1', {
    installs: [
      ['--no-deps', 'wheel==0.45.1'],
      ['--no-deps', ...PACKAGES],
    ],
    program: 'dcos',
    finish(folder) {
      const [version = ''] = readdirSync(join(folder, 'lib'))
      const libraries = join(folder, 'lib', version, 'site-packages')
      writeFileSync(join(libraries, 'collections_aliases.py'), SHIM)
      writeFileSync(join(libraries, 'collections_aliases.pth'), 'import collections_aliases\n')
    },
  })
