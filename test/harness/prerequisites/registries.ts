/** Prerequisites from conda-forge, PyPI and npm, each isolated from the packages of the machine and of this project. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { cached } from './cached.ts'
import { type Prerequisite, runStep } from './prerequisite.ts'

/** Debian's Python, so that the result does not depend on the user's PATH. */
export const PYTHON = '/usr/bin/python3'

export const hasMicromamba = (): boolean => spawnSync('micromamba', ['--version']).status === 0

/** `program` is relative to `bin/`. If it is empty, tests get that folder. */
export const condaPackage = (name: string, version: string, program: string): Prerequisite<string> =>
  cached({
    name: `${name} ${version}`,
    source: 'conda-forge',
    folder: `conda-${name}-${version}`,
    path: join('bin', program),
    fill(folder) {
      const channel = ['--override-channels', '--channel', 'conda-forge']
      runStep('micromamba', ['create', '--yes', '--prefix', folder, ...channel, `${name}==${version}`])
    },
  })

type PythonEnvironment = {
  /** The arguments of each `pip install`. */
  readonly installs: readonly (readonly string[])[]
  /** Python libraries from Debian. With any, the environment sees all of the machine's libraries. */
  readonly debianLibraries?: readonly string[]
  /** The program that tests get, relative to `bin/`. */
  readonly program?: string
  readonly finish?: (folder: string) => void
}

/** A virtual environment. Without `installs`, it has this package and its dependencies. */
export const pythonPackage = (
  name: string,
  version: string,
  environment: Partial<PythonEnvironment> = {},
): Prerequisite<string> => {
  const {
    installs = [[`${name}==${version}`]],
    debianLibraries = [],
    program = 'python',
    finish,
  } = environment
  return cached({
    name: `${name} ${version} for Python`,
    source: 'PyPI',
    packages: ['python3-venv', ...debianLibraries],
    folder: `python-${name}-${version}`,
    path: join('bin', program),
    fill(folder) {
      runStep(PYTHON, [
        '-m',
        'venv',
        ...(debianLibraries.length > 0 ? ['--system-site-packages'] : []),
        folder,
      ])
      for (const args of installs) runStep(join(folder, 'bin', 'pip'), ['install', '--quiet', ...args])
      finish?.(folder)
    },
  })
}

/** Each package is `NAME@VERSION`. Tests get the folder that contains `node_modules`. */
export const npmPackages = (...packages: readonly string[]): Prerequisite<string> =>
  cached({
    name: packages.join(', '),
    source: 'npm',
    folder: `npm-${packages.join('-')}`,
    path: '',
    fill: folder =>
      runStep('npm', [
        'install',
        '--prefix',
        folder,
        '--loglevel=error',
        '--no-audit',
        '--no-fund',
        ...packages,
      ]),
  })
