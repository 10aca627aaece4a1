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

/** Mistakes that the author of a dialect may make, and the property that finds each. */
const FAULTS: readonly { readonly mistake: string; readonly subject: Subject; readonly finds: string }[] = [
  {
    mistake: 'read names the container itself instead of taking the name from the current spec',
    subject: withTranslation(flat, { read: document => containers.read(document, null) }),
    finds: 'edits through several APIs add up as if one client had made them',
  },
  {
    mistake: 'read takes over more of the current spec than names',
    subject: withTranslation(flat, {
      read: (document, current) =>
        changedSpec(containers.read(document, current), current === null ? {} : { count: current.count }),
    }),
    finds: 'a document asks for the same, whatever the workload was before',
  },
  {
    mistake: 'write has a default in it',
    subject: withTranslation(flat, {
      write: spec => ({ Restart: spec.restart.policy, ...(containers.write(spec) as Document) }),
    }),
    finds: 'without a manifest, the document is the shortest that describes the spec',
  },
  {
    mistake: 'write has output in it',
    subject: withTranslation(flat, {
      write: spec => ({ ...(containers.write(spec) as Document), Id: 'c0ffee' }),
    }),
    finds: 'sending back the shown document changes nothing',
  },
  {
    mistake: 'a list is merged as one value though its items have fields that the spec lacks',
    subject: withTranslation(nested, { rules: mergeRules({ 'spec.containers': 'atomic' }) }),
    finds: 'a change by another client alters only its own fields of the document',
  },
  {
    mistake: 'write forgets a field',
    subject: withTranslation(flat, {
      write(spec) {
        const { Env: _, ...others } = containers.write(spec) as Document
        return others
      },
    }),
    finds: 'write describes all that read understands',
  },
  {
    mistake: 'read trusts the types of a document',
    subject: withTranslation(flat, {
      read(document, current) {
        const { Name } = document as { readonly Name: string }
        return containers.read({ ...(document as Document), Name: Name.trim() }, current)
      },
    }),
    finds: 'a value of the wrong type is refused',
  },
  {
    mistake: 'write changes the spec',
    subject: withTranslation(nested, {
      write(spec) {
        ;(spec.pod.containers as unknown[]).reverse()
        return deployments.write(spec)
      },
    }),
    finds: 'read and write leave their arguments alone',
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
    mistake: 'an output field is in the examples',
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
  test(`the suite finds this mistake: ${mistake}`, () => {
    const property = PROPERTIES.find(({ name }) => name === finds)!
    assert.ok(fails(property, subject), `"${finds}" holds all the same`)
  })

test('each property finds a mistake', () => {
  const useful = new Set(FAULTS.map(({ finds }) => finds))
  assert.equal(
    PROPERTIES.map(({ name }) => name).filter(name => !useful.has(name)),
    [],
  )
})

test.run()
