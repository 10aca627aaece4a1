/** How a command gets its sockets: as files 3, 4 and so on, with variables that tell of them (sd_listen_fds(3)). */
import type { SocketStream } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { ContainerRun } from '../../runtime.ts'
import type { HostAbilities } from '../host-features.ts'
import { acceptorWords } from './acceptor.ts'
import type { ListeningSocket } from './sockets.ts'

/** For the shell that starts the command: its file 3 is where it complains, and the sockets come after that. */
export const redirections = (socketCount: number): string => {
  const moved = Array.from({ length: socketCount }, (_, place) => `${place + 3}<&${place + 4}`)
  return [...moved, `${socketCount + 3}>&-`].join(' ')
}

/** Its first arguments: how many, and their names. The id in LISTEN_PID is the command's, which takes the place of this shell. */
const TELL_SOCKETS = `
export LISTEN_PID=$$ LISTEN_FDS="$1" LISTEN_FDNAMES="$2"
shift 2
exec "$@"
`

export const withSockets = (
  sockets: readonly ListeningSocket[],
  command: readonly string[],
): readonly string[] => {
  if (sockets.length === 0) return command
  const names = sockets.map(({ name }) => name).join(':')
  return ['/bin/sh', '-c', TELL_SOCKETS, 'tutti', String(sockets.length), names, ...command]
}

/**
 * Becomes the command. Its first arguments: whether it sleeps until one of the sockets has a connection, and whether the command may sleep in
 * `accept`. A shell can do neither.
 */
const WAIT = `
use Fcntl;
my ($isWaiting, $isBlocking) = splice @ARGV, 0, 2;
my @files = 3 .. 2 + $ENV{LISTEN_FDS};
my $ready = '';
vec($ready, $_, 1) = 1 for @files;
select($ready, undef, undef, undef) if $isWaiting;
# They stay open in the command.
$^F = 255;
my @sockets = map { open(my $socket, '+<&=', $_); $socket } @files;
for (@sockets) { fcntl($_, F_SETFL, fcntl($_, F_GETFL, 0) & ~O_NONBLOCK) if $isBlocking }
exec { $ARGV[0] } @ARGV;
`

/** What comes before the command. Throws E_COMMAND_INVALID without a Perl for its acceptor. */
export const socketWords = (
  { spec }: Pick<ContainerRun, 'spec'>,
  { find }: Pick<HostAbilities, 'find'>,
): readonly string[] => {
  const { startsOnConnection, startsForEachConnection, blockingSockets, socketStreams = [] } = spec
  const streams = socketStreams.length === 0 ? [] : ['/bin/sh', '-c', asStreams(socketStreams), 'tutti']
  const perl = startsOnConnection || startsForEachConnection || blockingSockets ? find('perl') : null
  if (startsForEachConnection) {
    if (perl !== null) return [...acceptorWords(perl, spec), ...streams]
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${spec.name} cannot start for each connection here.`,
      why: 'the program perl, which takes the connections, is not on this machine',
      try: 'install perl on the node',
    })
  }
  const flags = [startsOnConnection, blockingSockets].map(isSet => (isSet ? '1' : '0'))
  return [...(perl === null ? [] : [perl, '-e', WAIT, '--', ...flags]), ...streams]
}

const STREAM_FILES: Readonly<Record<SocketStream, number>> = { stdin: 0, stdout: 1, stderr: 2 }

/** For a shell: the only socket becomes these streams. */
const asStreams = (streams: readonly SocketStream[]): string => {
  const moved = streams.map(stream => `${STREAM_FILES[stream]}<&3`)
  return `unset LISTEN_PID LISTEN_FDS LISTEN_FDNAMES; exec "$@" ${moved.join(' ')} 3>&-`
}
