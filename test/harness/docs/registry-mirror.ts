/**
 * A mirror of Docker Hub with stand-ins for the public images of the tutorial, built from Debian's packages. It
 * implements the pull requests of the OCI distribution specification.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import { join } from 'node:path'
import { POSTGRESQL_ROOT, PYTHON_ROOT } from '../prerequisites/catalog.ts'
import { need, type Prerequisite } from '../prerequisites/prerequisite.ts'
import { must } from '../run-command.ts'

type StandIn = {
  readonly root: Prerequisite<string>
  /** Large paths that the tutorial does not need. Nodes copy whole images, which dominates the test's CPU time. */
  readonly excluded: readonly string[]
  readonly config: object
}

const LIBRARIES = './usr/lib/x86_64-linux-gnu'
const UNUSED = [
  './dev/*',
  './var/lib/*',
  './var/cache',
  './usr/bin/perl*',
  '*/gconv',
  '*/libperl*',
  `${LIBRARIES}/perl*`,
]
const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
const STAND_INS: Readonly<Record<string, StandIn>> = {
  'python:3.13-slim': {
    root: PYTHON_ROOT,
    excluded: [
      './usr/share',
      './usr/sbin',
      '*/django*',
      '*grpc*',
      '*/libproto*',
      '*redis*',
      '*/setuptools',
      '*/google',
      '*/libabsl*',
      '*/libdb-*',
      '*/libstdc++*',
      '*/lib2to3',
      '*/pydoc_data',
      '*/distutils',
      '*/security',
      '*/nginx',
    ],
    config: { Env: [`PATH=${PATH}`], Cmd: ['python3'] },
  },
  'postgres:17': {
    root: POSTGRESQL_ROOT,
    excluded: ['*/libLLVM*', '*/libz3*', '*/bitcode', './usr/share/perl*', './usr/share/i18n'],
    config: {
      Env: [`PATH=/usr/lib/postgresql/15/bin:${PATH}`, 'PGDATA=/var/lib/postgresql/data', 'LANG=C.UTF-8'],
      Cmd: ['start-postgres'],
      ExposedPorts: { '5432/tcp': {} },
      Volumes: { '/var/lib/postgresql/data': {} },
      StopSignal: 'SIGINT',
    },
  },
}
const MANIFEST = 'application/vnd.docker.distribution.manifest.v2+json'

type Endpoint = { readonly host: string; readonly port: number; readonly key: string; readonly cert: string }

type Content = { readonly mediaType: string; readonly digest: string; readonly bytes: Buffer }

const toContent = (mediaType: string, bytes: Buffer): Content => ({
  mediaType,
  digest: `sha256:${createHash('sha256').update(bytes).digest('hex')}`,
  bytes,
})

const buildLayer = ({ root, excluded }: StandIn, directory: string): Buffer => {
  const folder = join(directory, 'root')
  mkdirSync(folder, { recursive: true })
  const exclusions = [...UNUSED, ...excluded].map(pattern => `--exclude=${pattern}`)
  must('tar', ['--numeric-owner', '-xf', need(root), '-C', folder, ...exclusions])
  cpSync(new URL('stand-ins', import.meta.url), join(folder, 'usr/local/bin'), { recursive: true })
  must('tar', ['--numeric-owner', '-cf', join(directory, 'layer.tar'), '-C', folder, '.'])
  const bytes = readFileSync(join(directory, 'layer.tar'))
  rmSync(directory, { recursive: true })
  return bytes
}

/** Returns the manifest, followed by its blobs. */
const buildImage = (standIn: StandIn, directory: string): readonly [Content, ...Content[]] => {
  const json = (value: object): Buffer => Buffer.from(JSON.stringify(value))
  const describe = ({ mediaType, digest, bytes }: Content) => ({ mediaType, digest, size: bytes.length })
  const layer = toContent('application/vnd.docker.image.rootfs.diff.tar', buildLayer(standIn, directory))
  const config = toContent(
    'application/vnd.docker.container.image.v1+json',
    json({
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      created: new Date().toISOString(),
      config: standIn.config,
      rootfs: { type: 'layers', diff_ids: [layer.digest] },
      history: [{ created_by: 'mmdebstrap' }],
    }),
  )
  const manifest = {
    schemaVersion: 2,
    mediaType: MANIFEST,
    config: describe(config),
    layers: [describe(layer)],
  }
  return [toContent(MANIFEST, json(manifest)), config, layer]
}

/** `directory` holds temporary files while the images are built. */
export const startRegistryMirror = async (
  { host, port, key, cert }: Endpoint,
  directory: string,
): Promise<Server> => {
  const byPath = new Map([['/v2/', toContent('application/json', Buffer.from('{}'))]])
  for (const [reference, standIn] of Object.entries(STAND_INS)) {
    const [name, tag] = reference.split(':')
    const [manifest, ...blobs] = buildImage(standIn, directory)
    for (const key of [tag, manifest.digest]) byPath.set(`/v2/library/${name}/manifests/${key}`, manifest)
    for (const blob of blobs) byPath.set(`/v2/library/${name}/blobs/${blob.digest}`, blob)
  }
  const server = createServer({ key, cert }, (request, response) => {
    const content = byPath.get(request.url?.split('?')[0] ?? '')
    response.setHeader('docker-distribution-api-version', 'registry/2.0')
    if (content === undefined) return void response.writeHead(404).end()
    const { mediaType, digest, bytes } = content
    response
      .writeHead(200, {
        'content-type': mediaType,
        'content-length': bytes.length,
        'docker-content-digest': digest,
      })
      .end(bytes)
  })
  await once(server.listen(port, host), 'listening')
  return server
}
