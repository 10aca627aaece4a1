import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readCgroupUsage } from '../../../../node/runtime/docker/cgroup-stats.ts'

const ID = 'c0ffee'.repeat(10)
const kernel =
  (files: Readonly<Record<string, string>>) =>
  async (path: string): Promise<string> =>
    files[path] ?? ''

const USE = {
  cpuMs: 1_500,
  memoryBytes: 3_000,
  memoryLimitBytes: 65_536,
  readBytes: 7,
  writtenBytes: 9,
  processes: 2,
}

test("a container's stats come from its own cgroup, even when its processes are in child cgroups", async () => {
  const group = `/sys/fs/cgroup/system.slice/docker-${ID}.scope`
  const read = kernel({
    '/proc/7/cgroup': `0::/system.slice/docker-${ID}.scope/init.scope\n`,
    [`${group}/cpu.stat`]: 'usage_usec 1500000\nuser_usec 1\n',
    [`${group}/memory.current`]: '4000\n',
    [`${group}/memory.stat`]: 'anon 5\ninactive_file 1000\n',
    [`${group}/memory.max`]: '65536\n',
    [`${group}/io.stat`]: '8:0 rbytes=3 wbytes=9 rios=1\n8:16 rbytes=4 wbytes=0 rios=1\n',
    [`${group}/pids.current`]: '2\n',
  })
  assert.equal(await readCgroupUsage(7, ID, read), USE)
})

test('with cgroup v1, each controller has its own hierarchy', async () => {
  const at = (controller: string): string => `/sys/fs/cgroup/${controller}/docker/${ID}`
  const read = kernel({
    '/proc/7/cgroup': `5:pids:/docker/${ID}\n4:blkio:/docker/${ID}\n3:memory:/docker/${ID}\n2:cpu,cpuacct:/docker/${ID}\n0::/\n`,
    [`${at('cpuacct')}/cpuacct.usage`]: '1500000000\n',
    [`${at('memory')}/memory.usage_in_bytes`]: '4000\n',
    [`${at('memory')}/memory.stat`]: 'inactive_file 1\ntotal_inactive_file 1000\n',
    [`${at('memory')}/memory.limit_in_bytes`]: '65536\n',
    [`${at('blkio')}/blkio.throttle.io_service_bytes_recursive`]:
      '8:0 Read 7\n8:0 Write 9\n8:0 Total 16\nTotal 16\n',
    [`${at('pids')}/pids.current`]: '2\n',
  })
  assert.equal(await readCgroupUsage(7, ID, read), USE)
})

test('a process of another container or machine yields no stats', async () => {
  assert.is(await readCgroupUsage(7, ID, kernel({ '/proc/7/cgroup': '0::/user.slice\n' })), null)
  assert.is(await readCgroupUsage(7, ID, kernel({})), null)
})

test.run()
