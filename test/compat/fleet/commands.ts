/** The fleetctl commands that run in order, and the unit files that they use. */
export const UNITS: Readonly<Record<string, string>> = {
  'hello.service': `[Unit]
Description=Says hello

[Service]
ExecStartPre=/bin/echo before
ExecStart=/bin/sh -c "echo %n at \${COREOS_PRIVATE_IPV4}; exec sleep 1000"
ExecStopPost=/bin/echo after
`,
  'web@.service': `[Service]
ExecStart=/bin/sleep 100%i

[X-Fleet]
Conflicts=web@*.service
`,
  'agent.service': `[Service]
ExecStart=/bin/sleep 1000

[X-Fleet]
Global=true
`,
}

/** Each command with the output that it must print. */
export const COMMANDS: readonly (readonly [command: string, output: RegExp])[] = [
  ['list-machines --no-legend', /^(?:\w{8}\.\.\.\t+127[.\d]+\t+\S+\n){3}$/],
  ['submit hello.service web@.service', /Unit hello.service inactive/],
  ['list-unit-files', /^hello.service\s+\w{7}\s+inactive\s+inactive/m],
  ['cat hello.service', /ExecStart=\/bin\/sh -c "echo %n at \$\{COREOS_PRIVATE_IPV4\}; exec sleep 1000"/],
  ['load hello.service', /Unit hello.service loaded/],
  ['start hello.service', /Unit hello.service launched on \w{8}\.\.\.\/127/],
  ['list-units', /^hello.service\s+\S+\s+active\s+running$/m],
  ['start web@1.service web@2.service', /Unit web@2.service launched/],
  ['start agent.service', /Triggered global unit agent.service start/],
  ['restart hello.service', /^/],
  ['list-units', /^web@1.service\s+\S+\s+active\s+running$/m],
  ['stop hello.service', /^/],
  ['list-units', /^hello.service\s+\S+\s+inactive\s+dead$/m],
  ['unload hello.service', /Unit hello.service inactive/],
  [
    'destroy hello.service web@1.service web@2.service web@.service agent.service',
    /Destroyed hello.service[\s\S]*Destroyed web@.service[\s\S]*Destroyed agent.service/,
  ],
  ['list-unit-files --no-legend', /^$/],
]
