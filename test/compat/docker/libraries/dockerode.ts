/** Calls the methods of dockerode 5, and records each result. */
import { PassThrough } from 'node:stream'
import type Dockerode from 'dockerode'
import { until } from '../../../harness/run-command.ts'
import { packed, unpacked } from '../../../harness/tar.ts'
import type { Note } from './note.ts'

const IMAGE = 'busybox:latest'
const RUNNING_WITHIN_MS = 30_000
const LOOP = ['sh', '-c', 'trap "exit 3" TERM; echo ready; echo oops >&2; while :; do sleep 0.1; done']

/** The type declarations of dockerode lack `getImages`. */
type WithImages = Dockerode & {
  getImages(options: { readonly names: readonly string[] }): Promise<NodeJS.ReadableStream>
}

const readBytes = async (stream: NodeJS.ReadableStream): Promise<Buffer> => {
  const chunks: Buffer[] = []
  for await (const chunk of stream) chunks.push(Buffer.from(chunk as Uint8Array))
  return Buffer.concat(chunks)
}

const readText = async (stream: NodeJS.ReadableStream): Promise<string> =>
  (await readBytes(stream)).toString()

/** Parses a stream of JSON lines, without the progress updates, which depend on timing. */
const progressOf = async (stream: NodeJS.ReadableStream): Promise<readonly object[]> =>
  (await readText(stream))
    .split('\n')
    .filter(line => line.trim() !== '')
    .map(line => JSON.parse(line))
    .filter(({ progressDetail = {} }) => Object.keys(progressDetail).length === 0)

/** Waits until the container's latest run has installed its signal handler. `runs` is how often it has been started. */
const untilReady = async (container: Dockerode.Container, runs = 1): Promise<void> => {
  const stream = await container.logs({ follow: true, stdout: true, stderr: true })
  let text = ''
  for await (const chunk of stream) {
    text += String(chunk)
    if (text.split('ready').length > runs) return
  }
}

export const useContainers = async (docker: Dockerode, note: Note): Promise<void> => {
  const options = {
    name: 'box',
    Image: IMAGE,
    Cmd: LOOP,
    Env: ['COLOUR=blue'],
    Labels: { app: 'shop' },
    ExposedPorts: { '80/tcp': {} },
    HostConfig: { Memory: 64 * 2 ** 20, RestartPolicy: { Name: 'on-failure', MaximumRetryCount: 2 } },
  }
  const box = docker.getContainer('box')
  const all = () => docker.listContainers({ all: true, filters: { label: ['app=shop'] } })
  await note('createContainer', async () => typeof (await docker.createContainer({ ...options })).id)
  await note('createContainer, name taken', () => docker.createContainer({ ...options }))
  await note('createContainer, no image', () => docker.createContainer({ Image: 'nowhere/nothing:1' }))
  await note('inspect, created', () => box.inspect())
  await note('listContainers, created', all)
  await note('putArchive, created', async () => {
    const archive = await packed([{ name: 'greeting', text: 'hello' }])
    return readText(await box.putArchive(archive, { path: '/tmp' }))
  })
  await note('start', () => box.start())
  await note('start, running', () => box.start())
  await note('logs', async () => {
    await untilReady(box)
    return (await box.logs({ stdout: true, stderr: false })).toString()
  })
  await note('inspect, running', () => box.inspect())
  await note('listContainers, running', all)
  await note('top', () => box.top({ ps_args: '-o pid,comm' }))
  await note('stats', async () => Object.keys(await box.stats({ stream: false })).sort())
  await note('getArchive', async () =>
    unpacked(await readBytes(await box.getArchive({ path: '/tmp/greeting' }))),
  )
  await note('infoArchive', async () => readText(await box.infoArchive({ path: '/tmp/greeting' })))
  await note('getArchive, missing', () => box.getArchive({ path: '/no/such' }))
  await note('putArchive', async () => {
    const archive = await packed([{ name: 'late', text: 'hello' }])
    return readText(await box.putArchive(archive, { path: '/tmp' }))
  })
  await note('changes', async () =>
    (await box.changes()).map(({ Kind, Path }: { Kind: number; Path: string }) => `${Kind} ${Path}`),
  )
  await note('export', async () =>
    Object.keys(await unpacked(await readBytes(await box.export()))).includes('bin/sh'),
  )
  await note('exec', async () => {
    const command = await box.exec({
      Cmd: ['sh', '-c', 'cat; exit 5'],
      AttachStdin: true,
      AttachStdout: true,
    })
    const before = await command.inspect()
    const stream = await command.start({ hijack: true, stdin: true })
    stream.end('said')
    const output = await readText(stream)
    return { before, output, after: await command.inspect() }
  })
  await note('exec, resize', async () => {
    const command = await box.exec({ Cmd: ['sleep', '1'], Tty: true, AttachStdout: true })
    const stream = await command.start({ Tty: true })
    await command.resize({ h: 20, w: 70 })
    return readText(stream)
  })
  await note('attach', async () => {
    const stream = await box.attach({ stream: true, logs: true, stdout: true })
    for await (const chunk of stream) return String(chunk)
    return null
  })
  await note('resize', () => box.resize({ h: 20, w: 70 }))
  await note('update', () => box.update({ Memory: 32 * 2 ** 20, MemorySwap: 64 * 2 ** 20 }))
  await note('rename', () => box.rename({ name: 'case' }))
  await note('pause', () => docker.getContainer('case').pause())
  await note('inspect, paused', async () => (await docker.getContainer('case').inspect()).State)
  await note('unpause', () => docker.getContainer('case').unpause())
  const renamed = docker.getContainer('case')
  await note('wait and kill', async () => {
    const ended = renamed.wait()
    await renamed.kill({ signal: 'TERM' })
    return ended
  })
  await note('restart', () => renamed.restart({ t: 1 }))
  await note('remove, running', () => renamed.remove())
  await untilReady(renamed, 2)
  await note('stop', () => renamed.stop({ t: 10 }))
  await note('inspect, stopped', () => renamed.inspect())
  await note('stop, stopped', () => renamed.stop())
  await note('kill, stopped', () => renamed.kill())
  await note('commit', async () => Object.keys(await renamed.commit({ repo: 'case', tag: '2', author: 'a' })))
  await note('remove', () => renamed.remove({ v: true }))
  await note('inspect, removed', () => renamed.inspect())
  await note('run', async () => {
    const [ended, container] = await docker.run(IMAGE, ['sh', '-c', 'exit 4'], [], {})
    await container.remove()
    return ended
  })
  await note('attach, input', async () => {
    const shape = { AttachStdin: true, AttachStdout: true, OpenStdin: true, StdinOnce: true }
    const container = await docker.createContainer({ Image: IMAGE, Cmd: ['cat'], ...shape })
    const stream = await container.attach({ stream: true, hijack: true, stdin: true, stdout: true })
    const output = new PassThrough()
    container.modem.demuxStream(stream, output, output)
    stream.once('end', () => output.end())
    await container.start()
    stream.end('said')
    const ended = await container.wait({ condition: 'not-running' })
    const said = await readText(output)
    await container.remove()
    return { ended, said }
  })
  await note('getExec, missing', () => docker.getExec('nothing').inspect())
  await note('pruneContainers', async () => {
    const label = 'app=unused'
    await docker.createContainer({ Image: IMAGE, Labels: { app: 'unused' } })
    return docker.pruneContainers({ filters: { label: [label] } })
  })
}

export const useImages = async (docker: Dockerode, note: Note): Promise<void> => {
  const files = await packed([
    { name: 'Dockerfile', text: `FROM ${IMAGE}\nRUN echo built > /made\nCMD ["cat", "/made"]\n` },
  ])
  const made = docker.getImage('made:1')
  await note('buildImage', async () =>
    progressOf(await docker.buildImage(Buffer.from(files) as never, { t: 'made:1' })),
  )
  await note('inspect', () => made.inspect())
  await note('history', () => made.history())
  await note('tag', () => made.tag({ repo: 'other', tag: 'two' }))
  await note('listImages', () => docker.listImages({ filters: { reference: ['made', 'other'] } }))
  await note('run what was built', async () => {
    const container = await docker.createContainer({ Image: 'made:1' })
    await container.start()
    const ended = await container.wait()
    const output = (await container.logs({ stdout: true })).toString()
    await container.remove()
    return { ended, output }
  })
  let saved: Buffer = Buffer.alloc(0)
  await note('get', async () => {
    saved = await readBytes(await made.get())
    return Object.keys(await unpacked(saved)).includes('manifest.json')
  })
  await note('remove', () => made.remove())
  await note('getImages', async () => {
    const files = await unpacked(
      await readBytes(await (docker as WithImages).getImages({ names: ['other:two', IMAGE] })),
    )
    const images: readonly { RepoTags: readonly string[] }[] = JSON.parse(
      files['manifest.json']?.text ?? '[]',
    )
    return images.flatMap(({ RepoTags }) => RepoTags).sort()
  })
  await note('remove, missing', () => docker.getImage('nowhere:1').remove())
  await note('loadImage', async () => progressOf(await docker.loadImage(saved as never)))
  await note('importImage', async () => {
    const root = await packed([{ name: 'file', text: 'text' }])
    return progressOf(await docker.importImage(root as never, { repo: 'bare', tag: '1' }))
  })
  await note('createImage', () => docker.createImage({ fromImage: 'localhost:1/nothing', tag: '1' }))
  await note('pull', () => docker.pull('localhost:1/nothing:1'))
  await note('push', async () =>
    progressOf(await docker.getImage('other:two').push({ tag: 'two', authconfig: {} })),
  )
  await note('searchImages', () => docker.searchImages({ term: 'nothing' }))
  await note('distribution', () => docker.getImage('localhost:1/nothing').distribution())
  await note('pruneImages', () => docker.pruneImages({ filters: { dangling: { true: true } } }))
  await note('pruneBuilder', () => docker.pruneBuilder())
  for (const name of ['other:two', 'bare:1', 'made:1', 'case:2'])
    await note(`remove ${name}`, () => docker.getImage(name).remove())
}

export const useNetworksAndVolumes = async (docker: Dockerode, note: Note): Promise<void> => {
  const [network, volume] = [docker.getNetwork('lan'), docker.getVolume('data')]
  await note(
    'createNetwork',
    async () => typeof (await docker.createNetwork({ Name: 'lan', Labels: { a: 'b' } })).id,
  )
  await note('createNetwork, taken', () => docker.createNetwork({ Name: 'lan', CheckDuplicate: true }))
  await note('network inspect', () => network.inspect())
  await note('listNetworks', async () => (await docker.listNetworks()).map(({ Name }) => Name).sort())
  await note(
    'createVolume',
    async () => (await docker.createVolume({ Name: 'data', Labels: { a: 'b' } })).name,
  )
  await note('volume inspect', () => volume.inspect())
  await note('listVolumes', () => docker.listVolumes({ filters: { name: ['data'] } }))
  const options = { Image: IMAGE, Cmd: LOOP, HostConfig: { Binds: ['data:/data'] } }
  const [one, two] = [docker.getContainer('one'), docker.getContainer('two')]
  await note('two containers', async () => {
    for (const name of ['one', 'two']) await (await docker.createContainer({ ...options, name })).start()
  })
  await note('connect', async () => {
    await network.connect({ Container: 'one', EndpointConfig: { Aliases: ['first'] } })
    await network.connect({ Container: 'two' })
  })
  await note('find by name', async () => {
    const script = 'ping -c1 -w5 first >/dev/null && ping -c1 -w5 one >/dev/null'
    // The nodes of a cluster learn of a network's new member at different times.
    return until('the names to resolve', RUNNING_WITHIN_MS, async () => {
      const probe = await two.exec({ Cmd: ['sh', '-c', script], AttachStdout: true })
      await readText(await probe.start({}))
      return (await probe.inspect()).ExitCode === 0 || null
    })
  })
  await note('networks of a container', async () => (await one.inspect()).NetworkSettings.Networks)
  await note('network remove, used', () => network.remove())
  await note('volume remove, used', () => volume.remove())
  await note('disconnect', () => network.disconnect({ Container: 'one' }))
  await note('remove all', async () => {
    for (const container of [one, two]) await container.remove({ force: true })
    await network.remove()
    await volume.remove()
  })
  await note('network inspect, removed', () => network.inspect())
  await note('volume inspect, removed', () => volume.inspect())
  await note('pruneNetworks', () => docker.pruneNetworks())
  await note('pruneVolumes', () => docker.pruneVolumes())
}

export const useSwarm = async (docker: Dockerode, note: Note): Promise<void> => {
  const task = { ContainerSpec: { Image: IMAGE, Command: LOOP }, RestartPolicy: { Condition: 'any' } }
  const spec = { Name: 'web', TaskTemplate: task, Mode: { Replicated: { Replicas: 2 } } }
  const web = docker.getService('web')
  const tasks = () => docker.listTasks({ filters: { service: ['web'], 'desired-state': ['running'] } })
  await note('swarmInspect', async () => Object.keys(await docker.swarmInspect()).sort())
  await note('swarmInit', () => docker.swarmInit({ ListenAddr: '127.0.0.1:2377' }))
  await note('swarmJoin', () => docker.swarmJoin({ RemoteAddrs: ['127.0.0.1:2377'], JoinToken: 'no' }))
  await note('listNodes', async () =>
    (await docker.listNodes()).some(({ ManagerStatus }) => ManagerStatus?.Leader),
  )
  await note('node inspect and update', async () => {
    const [first] = await docker.listNodes()
    const node = docker.getNode(first!.ID)
    const { Version, Spec } = await node.inspect()
    await node.update({ version: Version.Index, ...Spec, Labels: { disk: 'ssd' } })
    return (await node.inspect()).Spec.Labels
  })
  await note('swarmUpdate', async () => {
    const { Version, Spec } = await docker.swarmInspect()
    return docker.swarmUpdate({ version: Version.Index, ...Spec })
  })
  await note('swarmLeave', () => docker.swarmLeave({ force: false }))
  const [secret, config] = [
    { Name: 'key', Data: 'c2VzYW1l' },
    { Name: 'settings', Data: 'YT0x' },
  ]
  await note('secrets', async () => {
    const { id } = await docker.createSecret(secret)
    await note('createSecret, taken', () => docker.createSecret(secret))
    const made = docker.getSecret(id)
    const { Version, Spec } = await made.inspect()
    await made.update({ version: Version?.Index, ...Spec, Labels: { a: 'b' } })
    return [await made.inspect(), (await docker.listSecrets()).length, await made.remove()]
  })
  await note('configs', async () => {
    const { id } = await docker.createConfig(config)
    const made = docker.getConfig(id)
    return [await made.inspect(), (await docker.listConfigs()).length, await made.remove()]
  })
  await note('createService', async () => Object.keys(await docker.createService(spec)))
  await note('createService, taken', () => docker.createService(spec))
  await note('tasks run', async () => {
    const areUp = async () => (await tasks()).filter(({ Status }) => Status?.State === 'running').length === 2
    return until('two tasks to run', RUNNING_WITHIN_MS, async () => (await areUp()) || null)
  })
  await note('service inspect', async () => (await web.inspect()).Spec)
  await note('task inspect', async () => {
    const [first] = await tasks()
    return Object.keys(await docker.getTask(first!.ID).inspect()).sort()
  })
  await note('service logs', () =>
    until('both tasks to print', RUNNING_WITHIN_MS, async () => {
      const lines = (await readText((await web.logs({ stdout: true, stderr: false })) as never)).match(
        /ready/g,
      )
      return lines !== null && lines.length >= 2 ? lines.length : null
    }),
  )
  await note('service update', async () => {
    const { Version, Spec } = await web.inspect()
    return web.update({ version: Version?.Index, ...Spec, Mode: { Replicated: { Replicas: 1 } } })
  })
  await note('service update, old version', async () => {
    const { Spec } = await web.inspect()
    return web.update({ version: 1, ...Spec })
  })
  await note('listServices', async () => (await docker.listServices()).map(({ Spec }) => Spec?.Mode))
  await note('service remove', () => web.remove())
  await note('service inspect, removed', () => web.inspect())
}

export const useServer = async (docker: Dockerode, note: Note): Promise<void> => {
  await note('ping', async () => String(await docker.ping()))
  await note('version', async () => Object.keys(await docker.version()).sort())
  await note('info', async () => Object.keys(await docker.info()).sort())
  await note('df', async () => Object.keys(await docker.df()).sort())
  await note('checkAuth', () =>
    docker.checkAuth({ username: 'a', password: 'b', serveraddress: 'localhost:1' }),
  )
  await note('listPlugins', () => docker.listPlugins())
  await note('plugin inspect', () => docker.getPlugin('nothing', '').inspect())
  await note('getEvents', async () => {
    const since = Math.floor(Date.now() / 1_000) - 1
    const container = await docker.createContainer({ Image: IMAGE, Cmd: ['true'], name: 'brief' })
    await container.start()
    await container.wait()
    await container.remove()
    const until = Math.ceil(Date.now() / 1_000) + 1
    const events = await progressOf(
      await docker.getEvents({ since, until, filters: { container: ['brief'] } }),
    )
    return events.map(event => (event as { readonly Action: string }).Action)
  })
}
