/** The flags of `tutti run` for site rules. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { verbNamed } from '../../../../cli/commands/verbs.ts'
import { readCall } from '../../../../cli/program.ts'
import { readSites, SITE_OPTIONS } from '../../../../cli/run/site-flags.ts'
import { issueText, parseWorkload } from '../../../../node/dialects/native/workload-file.ts'

const COMMAND = { options: SITE_OPTIONS, examples: [], run: async () => 0 }

/** Returns each site with the types of its rules, or the validation errors. */
const outline = (words: string): readonly string[] => {
  const sites = readSites(readCall(verbNamed('run')!, COMMAND, words.split(' ')).flags)
  const parsed = parseWorkload({ name: 'web', sites, pod: { containers: [{ image: 'nginx' }] } })
  if (!parsed.ok) return parsed.issues.map(issueText)
  return parsed.spec.sites!.map(({ host, path = '', rules = [] }) =>
    [host + path, ...rules.map(({ type }) => type)].join(' '),
  )
}

test('rules apply to each --site, and a --redirect needs no password', () => {
  assert.equal(
    outline(
      '--site a.org --site b.org/x --basic-auth-secret users/htpasswd --hsts --redirect www.a.org=a.org',
    ),
    ['a.org hsts basic-auth', 'b.org/x hsts basic-auth', 'www.a.org hsts redirect'],
  )
  const flags = `--site a.org --allow-ip ::1 --deny-ip ::2 --trusted-proxy ::3 --rate-limit 5/s --body-limit 1M --compress --path-pattern a
    --forward-auth http://auth/ --forward-auth-header X-User --request-header X-A= --response-header X-B=1`
  assert.equal(outline(flags.replace(/\s+/g, ' ')), [
    'a.org headers ip-filter ip-filter rate-limit body-limit forward-auth headers compress',
  ])
})

test('a protection without a site, or with an empty value, is an error', () => {
  assert.throws(() => outline('--allow-ip ::1'), /need --site/)
  assert.throws(() => outline('--allow-ip ::1 --redirect www.a.org=a.org'), /need --site/)
  for (const flag of ['basic-auth', 'basic-auth-secret', 'forward-auth', 'allow-ip'])
    assert.match(outline(`--site a.org --${flag} `)[0]!, /^sites\[0\]\./, flag)
})

test.run()
