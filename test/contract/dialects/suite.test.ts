import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../node/api/manifests/json.ts'
import { mergeRules } from '../../../node/api/manifests/merge.ts'
import type { Translation } from '../../../node/api/manifests/shared-workload.ts'
import type { WorkloadSpec } from '../../../scheduler/index.ts'
import { containerExamples, containers } from './containers.ts'
import { deploymentExamples, deployments } from './deployments.ts'
import { PROPERTIES, type Property, type Subject } from './suite.ts'

const nested: Subject = { translation: deployments, examples: deploymentExamples, others: [containers] }
const flat: Subject = { translation: containers, examples: containerExamples, others: [deployments] }

for (const subject of [nested, flat])
  for (const { name, check } of PROPERTIES) test(`${subject.translation.name}: ${name}`, () => check(subject))

type Document = { readonly [name: string]: Json }

const withTranslation = (subject: Subject, fault: Partial<Translation>): Subject => ({
  ...subject,
  translation: { ...subject.translation, ...fault },
})
const changedSpec = (spec: WorkloadSpec, change: Partial<WorkloadSpec>): WorkloadSpec => ({
  ...spec,
  ...change,
})

/** Mutants: mistakes that a dialect author might make, each with the property that detects it. */
const FAULTS: readonly { readonly mistake: string; readonly subject: Subject; readonly finds: string }[] = [
  {
    mistake: 'read invents a container name instead of reusing the name in the current spec',
    subject: withTranslation(flat, { read: document => containers.read(document, null) }),
    finds: 'edits through several APIs compose as if one client had made them',
  },
  {
    mistake: 'read copies more than names from the current spec',
    subject: withTranslation(flat, {
      read: (document, current) =>
        changedSpec(containers.read(document, current), current === null ? {} : { count: current.count }),
    }),
    finds: 'a document yields the same spec, whatever the previous workload was',
  },
  {
    mistake: 'read gives another spec for the same document once that spec is stored',
    subject: withTranslation(nested, {
      read: (document, current) =>
        changedSpec(deployments.read(document, current), { count: (current?.count ?? 0) + 1 }),
    }),
    finds: 'the node that took a write and the other nodes render and merge alike',
  },
  {
    mistake: 'write emits a default value',
    subject: withTranslation(flat, {
      write: spec => ({ Restart: spec.restart.policy, ...(containers.write(spec) as Document) }),
    }),
    finds: 'without a manifest, the document is the shortest that describes the spec',
  },
  {
    mistake: 'write emits an output-only field',
    subject: withTranslation(flat, {
      write: spec => ({ ...(containers.write(spec) as Document), Id: 'c0ffee' }),
    }),
    finds: 'sending back the rendered document changes nothing',
  },
  {
    mistake: 'a list is merged atomically although its items have fields that the spec lacks',
    subject: withTranslation(nested, { rules: mergeRules({ 'spec.containers': 'atomic' }) }),
    finds: 'a change by another client alters only its own fields of the document',
  },
  {
    mistake: 'write omits a field',
    subject: withTranslation(flat, {
      write(spec) {
        const { Env: _, ...others } = containers.write(spec) as Document
        return others
      },
    }),
    finds: 'write round-trips everything that read understands',
  },
  {
    mistake: 'read does not validate types',
    subject: withTranslation(flat, {
      read(document, current) {
        const { Name } = document as { readonly Name: string }
        return containers.read({ ...(document as Document), Name: Name.trim() }, current)
      },
    }),
    finds: 'a value of the wrong type is rejected',
  },
  {
    mistake: 'write mutates the spec',
    subject: withTranslation(nested, {
      write(spec) {
        ;(spec.pod.containers as unknown[]).reverse()
        return deployments.write(spec)
      },
    }),
    finds: 'read and write do not mutate their arguments',
  },
  {
    mistake: 'read ignores a field that the table says it translates',
    subject: withTranslation(flat, {
      read(document, current) {
        const { Cmd: _, ...others } = document as Document
        return containers.read(others, current)
      },
    }),
    finds: 'a field has the effect that the table states',
  },
  {
    mistake: 'a field of the API is missing in the table',
    subject: { ...nested, schema: ['spec.replicas', 'spec.paused'] },
    finds: 'each field of the API and of the examples has a row in the table',
  },
  {
    mistake: 'an example contains an output-only field',
    subject: { ...flat, examples: [...containerExamples, { ...containerExamples[0]!, Id: 'c0ffee' }] },
    finds: 'a client reads back what it wrote',
  },
]

const fails = ({ check }: Property, subject: Subject): boolean => {
  try {
    check(subject)
    return false
  } catch {
    return true
  }
}

for (const { mistake, subject, finds } of FAULTS)
  test(`the suite detects this mistake: ${mistake}`, () => {
    const property = PROPERTIES.find(({ name }) => name === finds)!
    assert.ok(fails(property, subject), `"${finds}" passes despite the mistake`)
  })

test('each property detects at least one mistake', () => {
  const useful = new Set(FAULTS.map(({ finds }) => finds))
  assert.equal(
    PROPERTIES.map(({ name }) => name).filter(name => !useful.has(name)),
    [],
  )
})

test.run()
