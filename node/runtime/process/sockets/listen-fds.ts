/**
 * Socket activation (sd_listen_fds(3)): passes sockets to a command as file descriptors 3, 4 and so on, described by
 * the LISTEN_* variables.
 */
import type { SocketStream } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { ContainerRun } from '../../runtime.ts'
import type { HostAbilities } from '../host-features.ts'
import { acceptorArgs } from './acceptor.ts'
import type { ListeningSocket } from './sockets.ts'

/**
 * Shell redirections that move each socket down by one descriptor. In the supervising shell, descriptor 3 is the error
 * log and the sockets start at 4.
 */
export const redirections = (socketCount: number): string => {
  const moved = Array.from({ length: socketCount }, (_, index) => `${index + 3}<&${index + 4}`)
  return [...moved, `${socketCount + 3}>&-`].join(' ')
}

/**
 * A shell script whose first arguments are the number of sockets and their names. It execs the command, so LISTEN_PID
 * is the command's PID.
 */
const EXPORT_SOCKETS = `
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
  return ['/bin/sh', '-c', EXPORT_SOCKETS, 'tutti', String(sockets.length), names, ...command]
}

/**
 * A Perl wrapper that execs the command. Its first two arguments say whether to wait for the first connection, and
 * whether to make the sockets blocking. A shell can do neither.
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

/**
 * The wrapper arguments that precede the command. Throws E_COMMAND_INVALID if the command needs an acceptor and Perl is
 * missing.
 */
export const socketArgs = (
  { spec }: Pick<ContainerRun, 'spec'>,
  { find }: Pick<HostAbilities, 'find'>,
): readonly string[] => {
  const { startsOnConnection, startsForEachConnection, blockingSockets, socketStreams = [] } = spec
  const streams = socketStreams.length === 0 ? [] : ['/bin/sh', '-c', asStreams(socketStreams), 'tutti']
  const perl = startsOnConnection || startsForEachConnection || blockingSockets ? find('perl') : null
  if (startsForEachConnection) {
    if (perl !== null) return [...acceptorArgs(perl, spec), ...streams]
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${spec.name} cannot start for each connection here.`,
      why: 'perl, which accepts the connections, is not installed',
      try: 'install perl on the node',
    })
  }
  const flags = [startsOnConnection, blockingSockets].map(isSet => (isSet ? '1' : '0'))
  return [...(perl === null ? [] : [perl, '-e', WAIT, '--', ...flags]), ...streams]
}

const STREAM_FILES: Readonly<Record<SocketStream, number>> = { stdin: 0, stdout: 1, stderr: 2 }

/** A shell script that redirects these standard streams to the only socket. */
const asStreams = (streams: readonly SocketStream[]): string => {
  const moved = streams.map(stream => `${STREAM_FILES[stream]}<&3`)
  return `unset LISTEN_PID LISTEN_FDS LISTEN_FDNAMES; exec "$@" ${moved.join(' ')} 3>&-`
}
