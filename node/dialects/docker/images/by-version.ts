/**
 * Adapts image documents to the client's API version, regardless of the version of the engine that has the image. Pure.
 */
import { isUnset, type JsonMap, omitKeys } from '../../../api/manifests/json.ts'
import { type ImageDocument, NO_DIGEST, NO_TAG } from '../../../api/operations/images/documents.ts'
import type { ClientApi } from '../protocol/versions.ts'

const sizeFor = ({ Size }: ImageDocument, { keepsFieldsOf }: ClientApi): object =>
  Size !== undefined && keepsFieldsOf('1.44') ? { VirtualSize: Size } : {}

/** Returns the fields that are newer than the client's version. Only newer engines report them. */
const unknownTo = ({ isBelow }: ClientApi): readonly string[] => [
  ...(isBelow('1.47') ? ['Manifests'] : []),
  ...(isBelow('1.48') ? ['Descriptor'] : []),
]

/** Adapts an entry of `GET /images/json`. */
export const listedImage = (image: ImageDocument, client: ClientApi): ImageDocument => {
  const [tags, digests] = [image.RepoTags ?? [], image.RepoDigests ?? []]
  const isNameless = tags.length === 0 && client.keepsFieldsOf('1.43')
  return {
    ...omitKeys(image, ['VirtualSize', ...unknownTo(client)]),
    RepoTags: isNameless ? [NO_TAG] : tags,
    RepoDigests: isNameless && digests.length === 0 ? [NO_DIGEST] : digests,
    ...sizeFor(image, client),
  }
}

/** `Config` fields that apply only to containers, and are empty in images. */
const CONTAINER_ONLY =
  'Hostname Domainname AttachStdin AttachStdout AttachStderr Tty OpenStdin StdinOnce Image NetworkDisabled MacAddress StopTimeout'.split(
    ' ',
  )
const OMITTED_IF_EMPTY = ['Parent', 'Comment', 'DockerVersion', 'Author']

const emptyIn = (document: object, names: readonly string[] = Object.keys(document)): readonly string[] =>
  names.filter(name => isUnset((document as JsonMap)[name]))

/** Adapts the response to `GET /images/NAME/json`. */
export const inspectedFor = (image: ImageDocument, client: ClientApi): ImageDocument => {
  const { keepsFieldsOf } = client
  const { Config } = image
  const omitted = [
    'VirtualSize',
    ...unknownTo(client),
    ...(keepsFieldsOf('1.45') ? [] : ['Container', 'ContainerConfig']),
    ...(keepsFieldsOf('1.52') ? [] : emptyIn(image, OMITTED_IF_EMPTY)),
  ]
  return {
    ...omitKeys(image, omitted),
    ...sizeFor(image, client),
    ...(Config && !keepsFieldsOf('1.50')
      ? { Config: omitKeys(Config, [...CONTAINER_ONLY, ...(keepsFieldsOf('1.52') ? [] : emptyIn(Config))]) }
      : {}),
  }
}
