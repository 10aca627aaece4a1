/** Images as each version of Docker's API shows them, whichever version the engine speaks that has them. Pure. */
import { isUnset, type JsonMap, omitKeys } from '../../../api/manifests/json.ts'
import { type ImageDocument, NO_DIGEST, NO_TAG } from '../../../api/operations/images/documents.ts'
import type { Dialogue } from '../versions.ts'

const sizeFor = ({ Size }: ImageDocument, { keepsFieldsOf }: Dialogue): object =>
  Size !== undefined && keepsFieldsOf('1.44') ? { VirtualSize: Size } : {}

/** What is new in each version, and what only newer engines tell. */
const unknownTo = ({ isBelow }: Dialogue): readonly string[] => [
  ...(isBelow('1.47') ? ['Manifests'] : []),
  ...(isBelow('1.48') ? ['Descriptor'] : []),
]

/** As in `GET /images/json`. */
export const listedImage = (image: ImageDocument, dialogue: Dialogue): ImageDocument => {
  const [tags, digests] = [image.RepoTags ?? [], image.RepoDigests ?? []]
  const isNameless = tags.length === 0 && dialogue.keepsFieldsOf('1.43')
  return {
    ...omitKeys(image, ['VirtualSize', ...unknownTo(dialogue)]),
    RepoTags: isNameless ? [NO_TAG] : tags,
    RepoDigests: isNameless && digests.length === 0 ? [NO_DIGEST] : digests,
    ...sizeFor(image, dialogue),
  }
}

/** These fields belong to containers. Images have them empty. */
const OF_CONTAINERS =
  'Hostname Domainname AttachStdin AttachStdout AttachStderr Tty OpenStdin StdinOnce Image NetworkDisabled MacAddress StopTimeout'.split(
    ' ',
  )
const LEFT_OUT_EMPTY = ['Parent', 'Comment', 'DockerVersion', 'Author']

const emptyIn = (document: object, names: readonly string[] = Object.keys(document)): readonly string[] => {
  const fields = document as JsonMap
  return names.filter(name => isUnset(fields[name]))
}

/** As in `GET /images/NAME/json`. */
export const inspectedFor = (image: ImageDocument, dialogue: Dialogue): ImageDocument => {
  const { keepsFieldsOf } = dialogue
  const { Config } = image
  const gone = [
    'VirtualSize',
    ...unknownTo(dialogue),
    ...(keepsFieldsOf('1.45') ? [] : ['Container', 'ContainerConfig']),
    ...(keepsFieldsOf('1.52') ? [] : emptyIn(image, LEFT_OUT_EMPTY)),
  ]
  return {
    ...omitKeys(image, gone),
    ...sizeFor(image, dialogue),
    ...(Config && !keepsFieldsOf('1.50')
      ? { Config: omitKeys(Config, [...OF_CONTAINERS, ...(keepsFieldsOf('1.52') ? [] : emptyIn(Config))]) }
      : {}),
  }
}
