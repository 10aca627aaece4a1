/**
 * A script that generates `fields.jsonl.br` from the Go types of a Kubernetes release, whose struct tags give each
 * field's protobuf number. Its arguments are the directories of the Go modules `k8s.io/api` and `k8s.io/apimachinery`.
 * Alpha and beta versions are omitted.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'

const OUTPUT = new URL('fields.jsonl.br', import.meta.url)
const STRUCT = /^type (\w+) struct \{\n([\s\S]*?)^\}/gm
/** Matches a struct field such as: Replicas *int32 `json:"replicas,omitempty" protobuf:"varint,1,opt,name=replicas"` */
const FIELD = /^\t(?:\w+\s+)?([^\s`]+)\s+`json:"([^",]*)[^"]*"[^`]* protobuf:"\w+,(\d+),/gm

const [api, machinery] = process.argv.slice(2)
if (api === undefined || machinery === undefined)
  throw new Error('pass the directories of the Go modules k8s.io/api and k8s.io/apimachinery')

const packages = [
  ['io.k8s.apimachinery.pkg.apis.meta.v1', join(machinery, 'pkg/apis/meta/v1')],
  ...readdirSync(api, { withFileTypes: true })
    .filter(entry => entry.isDirectory() && entry.name !== 'testdata')
    .flatMap(({ name }) =>
      readdirSync(join(api, name))
        .filter(version => /^v\d+$/.test(version))
        .map(version => [`io.k8s.api.${name}.${version}`, join(api, name, version)] as const),
    ),
] as const

const lines: string[] = []
for (const [name, folder] of packages) {
  const text = readFileSync(join(folder, 'types.go'), 'utf8')
  for (const [, struct, body = ''] of text.matchAll(STRUCT)) {
    const fields = [...body.matchAll(FIELD)].map(([, type = '', json = '', number]) => [
      number,
      json === '' ? `=${name}.${type}` : `${json}${type.startsWith('*') ? '?' : ''}`,
    ])
    if (fields.length > 0) lines.push(JSON.stringify([`${name}.${struct}`, Object.fromEntries(fields)]))
  }
}
writeFileSync(OUTPUT, brotliCompressSync(Buffer.from(lines.sort().join('\n'))))
