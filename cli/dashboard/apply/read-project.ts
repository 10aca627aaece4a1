/** Reads a Compose file with the CLI's reader, and rejects whatever needs the project's folder. */
import { Failure, hasCode, messageOf } from '../../../node/diagnostics/errors.ts'
import { type ComposeProject, readCompose } from '../../compose/read-compose.ts'
import { readDotEnv } from '../../compose/reader/dot-env.ts'
import type { Variables } from '../../compose/reader/interpolate.ts'
import { type Draft, formatCommand } from './draft.ts'
import { takeDeniedPaths } from './node-modules.ts'

const readVariables = (text: string): Variables => {
  try {
    return readDotEnv(text, {}, {})
  } catch (thrown) {
    throw new Failure('E_INVALID', `the variables are invalid: ${messageOf(thrown)}`)
  }
}

const listLocalNeeds = ({ builds, relativePaths }: ComposeProject): readonly string[] => [
  ...[...builds.keys()].map(name => `${name} is built from a build context`),
  // The reader has resolved these paths against the root folder.
  ...[...relativePaths].map(path => `it has a bind mount of .${path}`),
]

/** Throws E_INVALID. */
export const readProject = (file: string, draft: Draft): ComposeProject => {
  const command = formatCommand(file, draft.project)
  const needsFolder = (needs: readonly string[]): Failure =>
    new Failure('E_INVALID', {
      message: [
        `${file} needs its folder, which the dashboard cannot read; nothing was changed`,
        ...needs,
      ].join('\n'),
      try: command,
    })
  const environment = { ...readVariables(draft.variables), COMPOSE_DISABLE_ENV_FILE: '1' }
  const options = { projectName: draft.project || null, profiles: [], envFiles: [], environment }
  let project: ComposeProject
  try {
    project = readCompose(new Map([[file, draft.text]]), options)
  } catch (thrown) {
    const paths = [...new Set(takeDeniedPaths())]
    if (paths.length > 0) throw needsFolder(paths.map(path => `it refers to ${path}`))
    // Without files, the reader's only usage error is an invalid project name.
    if (!hasCode(thrown, 'E_USAGE')) throw thrown
    throw new Failure('E_INVALID', {
      message: `${file} requires a valid project name: enter one under Project`,
      ...(thrown.why && { why: thrown.why }),
    })
  }
  const needs = listLocalNeeds(project)
  if (needs.length > 0) throw needsFolder(needs)
  // Without its object, the first pod would create the volume on a node's disk.
  if (project.volumes[0] !== undefined)
    throw new Failure('E_INVALID', {
      message: `the volume ${project.volumes[0].name} has a driver or driver_opts; nothing was changed`,
      why: 'the dashboard does not create such volumes',
      try: command,
    })
  // The CLI only warns. Here the values are probably in a `.env` file, and an empty password must not be deployed.
  if (project.missingVariables.length > 0)
    throw new Failure('E_INVALID', {
      message: `${file} uses variables that are not set: ${project.missingVariables.join(', ')}`,
      why: 'The dashboard cannot read a .env file. Enter each under Variables, as NAME=VALUE, or use the CLI.',
      try: command,
    })
  return project
}
