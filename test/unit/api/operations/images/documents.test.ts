import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ImageDocument,
  mergedImages,
  pinOf,
} from '../../../../../node/api/operations/images/documents.ts'
import { imageNamed, type NamedImage, specOfName } from '../../../../../node/images/names.ts'
import type { State } from '../../../../../scheduler/index.ts'
import { objectTable } from '../../../../harness/objects.ts'

const stateWith = (...images: readonly Partial<NamedImage>[]): Pick<State, 'objects'> => ({
  objects: objectTable(
    images.map(image => ({ spec: specOfName({ name: '', id: '', digest: null, keepers: [], ...image }) })),
  ),
})

const image = (Id: string, over: Partial<ImageDocument> = {}): ImageDocument => ({ Id, Created: 1, ...over })
const tagsOf = (images: readonly ImageDocument[]) => images.map(({ Id, RepoTags }) => [Id, RepoTags])

test('a tag belongs to the image that was tagged last', () => {
  const state = stateWith({ name: 'app:1', id: 'new' })
  const ash = [image('old', { RepoTags: ['app:1', 'app:0'] }), image('new', { RepoTags: ['<none>:<none>'] })]
  const birch = [image('new', { RepoTags: ['app:1'] })]
  assert.equal(tagsOf(mergedImages(state, [ash, birch])), [
    ['old', ['app:0']],
    ['new', ['app:1']],
  ])
})

test('for a tag that was not set through the cluster, the first node takes precedence', () => {
  const lists = [[image('a', { RepoTags: ['web:1'] })], [image('b', { RepoTags: ['web:1'] })]]
  assert.equal(tagsOf(mergedImages(stateWith(), lists)), [
    ['a', ['web:1']],
    ['b', []],
  ])
})

test("Tutti's internal images are hidden", () => {
  assert.equal(mergedImages(stateWith(), [[image('x', { RepoTags: ['tutti/pod:2'] })]]), [])
})

test('an image is pinned by its registry digest, or else by its id', () => {
  const RepoDigests = ['ghcr.io/web@sha256:far', 'other@sha256:no']
  assert.is(pinOf(stateWith(), 'ghcr.io/web:1', image('sha256:id', { RepoDigests })), 'sha256:far')
  assert.is(pinOf(stateWith(), 'web:1', image('sha256:id', { RepoDigests })), 'sha256:id')
  const copied = stateWith({ name: 'web:1', id: 'sha256:id', digest: 'sha256:known' })
  assert.is(
    pinOf(copied, 'web:1', image('sha256:id')),
    'sha256:known',
    'a copied image has no RepoDigests, so the stored digest is used',
  )
})

test('all spellings of an image name resolve to one object', () => {
  const state = stateWith({ name: 'docker.io/library/app', id: 'a' }, { name: 'h:5000/team/x:1', id: 'b' })
  assert.is(imageNamed(state, 'app:latest')?.id, 'a')
  assert.is(imageNamed(state, 'h:5000/team/x:1')?.name, 'h:5000/team/x:1')
  assert.is(imageNamed(state, 'app@sha256:1'), null)
})

test.run()
