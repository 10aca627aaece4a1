/**
 * Opens unix sockets and FIFOs for socket activation. Node supports few of these types, so a small Perl helper opens
 * each one and passes the descriptor over IPC. The descriptor stays valid in the daemon for as long as the helper runs.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { fstatSync, readdirSync } from 'node:fs'
import type { SocketFile } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { HostAbilities } from '../host-features.ts'
import { lookUpUser } from '../user.ts'

export type OpenSocket = {
  /** Valid in all threads of the daemon until the socket is closed. */
  readonly fd: number
  close(): Promise<void>
}

const MODE = 0o666
const DIRECTORY_MODE = 0o755

/**
 * The helper's arguments are: the type, the path, the modes of the file and of new directories, the user and group (-1
 * for the daemon's), and whether to remove the file on close. The IPC channel carries one JSON value per line. Node
 * does not adopt a descriptor of a type that it does not know, such as a datagram socket, so `findFile` locates that
 * one.
 */
const OPEN = `
use strict;
use Config;
use Errno;
use Fcntl qw(:DEFAULT :mode);
use POSIX ();
use Socket;
my ($type, $path, $mode, $directoryMode, $uid, $gid, $isRemoved) = @ARGV;
my %types = (stream => SOCK_STREAM, datagram => SOCK_DGRAM, packet => SOCK_SEQPACKET);
my %sendmsg = (x86_64 => 46, aarch64 => 211, riscv64 => 211);
open(my $channel, '+<&=', $ENV{NODE_CHANNEL_FD}) or die;

sub refuse {
  my ($reason) = @_;
  my ($code) = grep { $!{$_} } keys %!;
  syswrite $channel, sprintf(qq({"reason":"%s","code":"%s"}\\n), $reason, $code // '');
  exit;
}

my $call = $sendmsg{(split /-/, $Config{archname})[0]} or refuse('machine');
my $isFile = $path =~ m{^/};
my $address = $type eq 'fifo' ? undef : pack_sockaddr_un($isFile ? $path : "\\0" . substr($path, 1));
umask 0;
if ($isFile) {
  my $folder = '';
  for my $name (grep { length } split m{/}, $path =~ s{[^/]*$}{}r) {
    $folder .= "/$name";
    -d $folder or mkdir($folder, $directoryMode) or -d $folder or refuse('folder');
  }
  if (my @found = lstat $path) {
    refuse('file') if $type eq 'fifo' ? !S_ISFIFO($found[2]) : !S_ISSOCK($found[2]);
    if ($type ne 'fifo') {
      # A server of another type answers EPROTOTYPE, and notices nothing.
      socket(my $probe, AF_UNIX, SOCK_DGRAM, 0) or refuse('open');
      refuse('used') if connect($probe, $address) || !$!{ECONNREFUSED};
    }
    refuse('owner') if $found[4] != $< && $found[4] != $uid;
    $type eq 'fifo' or unlink($path) or refuse('open');
  }
}
my $socket;
if ($type eq 'fifo') {
  -p $path or POSIX::mkfifo($path, 0600) or refuse('open');
  sysopen($socket, $path, O_RDWR | O_NONBLOCK) or refuse('open');
} else {
  socket($socket, AF_UNIX, $types{$type}, 0) or refuse('open');
  umask 0777;
  bind($socket, $address) or refuse($!{EADDRINUSE} ? 'used' : 'open');
}
if ($isFile) {
  $uid < 0 && $gid < 0 or chown($uid, $gid, $path) or refuse('user');
  chmod $mode, $path or refuse('open');
}
$type eq 'fifo' || $type eq 'datagram' or listen($socket, 4096) or refuse('open');

my ($device, $inode) = stat $socket;
my @file = lstat $path;
my $text = qq({"device":$device,"inode":$inode});
$text = qq({"cmd":"NODE_HANDLE","type":"net.Native","msg":$text}) if $type eq 'stream';
$text .= "\\n";
# struct msghdr with one iovec, and the socket as SCM_RIGHTS
my $part = pack 'PQ', $text, length $text;
my $rights = pack 'QiiiI', 20, SOL_SOCKET, 1, fileno $socket, 0;
my $message = pack 'QQPQPQQ', 0, 0, $part, 1, $rights, length $rights, 0;
syscall($call, fileno $channel, $message, 0) > 0 or refuse('open');
close $socket;

my $orders = '';
while (sysread $channel, $orders, 1000, length $orders) {
  next if $orders !~ /"close"/;
  my @now = lstat $path;
  exit if !$isFile || !@now || $now[1] != $file[1];
  # What stays is the node's, so that it can be replaced for another user.
  $isRemoved ? unlink $path : chown $<, $( + 0, $path;
  exit;
}
`

type Reply =
  | { readonly device: number; readonly inode: number }
  | { readonly reason: keyof typeof REASONS; readonly code: string }

const REASONS = {
  machine: ['socket files are not supported on this architecture', 'let the command open it itself'],
  folder: ['its directory cannot be created', 'create it on the node'],
  file: ['another kind of file is there', 'another path'],
  used: ['another program listens there', 'another path'],
  owner: ['the file there belongs to another user', 'remove it if no program needs it'],
  user: ['only root may give it to another user or group', 'start the node as root'],
  open: ['the node cannot create it', 'another path'],
} as const

const refusal = (path: string, why: string, hint: string, isUsed = false): Failure =>
  new Failure(isUsed ? 'E_PORT_IN_USE' : 'E_COMMAND_INVALID', {
    message: `The socket ${path} cannot be opened.`,
    why,
    try: hint,
  })

export const socketInUse = (path: string): Failure => refusal(path, ...REASONS.used, true)

/**
 * Throws E_COMMAND_INVALID, or E_PORT_IN_USE if another program listens on the path. `onLost` is called if the helper
 * dies unexpectedly.
 */
export const openSocketFile = async (
  path: string,
  { type, mode = MODE, directoryMode = DIRECTORY_MODE, user, group, removeOnStop }: SocketFile,
  abilities: HostAbilities,
  onLost: () => void,
): Promise<OpenSocket> => {
  const perl = abilities.find('perl')
  if (perl === null) throw refusal(path, 'this needs the program perl', 'install perl on the node')
  const isOwned = user !== undefined || group !== undefined
  const owner = isOwned
    ? await lookUpUser([user ?? process.getuid?.() ?? 0, group ?? []].flat().join(':'), abilities)
    : { uid: -1, gid: -1 }
  const args = [type ?? 'stream', path, mode, directoryMode, owner.uid, owner.gid, removeOnStop ? 1 : 0].map(
    String,
  )
  // The helper gets its own session, so that Ctrl-C in a terminal stops only the daemon, which then closes the channel.
  const child = spawn(perl, ['-e', OPEN, '--', ...args], {
    env: {},
    cwd: '/',
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  })
  const { reply, handle } = await readReply(child)
  if (reply === null || 'reason' in reply) {
    const [why, hint] = REASONS[reply?.reason ?? 'open']
    const code = reply?.code ? ` (${reply.code})` : ''
    throw refusal(path, `${why}${code}`, hint, reply?.reason === 'used')
  }
  child.unref()
  child.channel?.unref()
  child.once('disconnect', onLost)
  return {
    fd: handle?.fd ?? findFile(reply),
    async close() {
      child.off('disconnect', onLost)
      if (child.connected) {
        child.ref()
        const ended = new Promise(done => child.once('exit', done))
        child.send('close', () => undefined)
        await ended
      }
      handle?.close()
    },
  }
}

type Handle = { readonly fd: number; close(): void }

/** `reply` is null if the helper exited without replying. */
const readReply = (
  child: ChildProcess,
): Promise<{ readonly reply: Reply | null; readonly handle?: Handle | undefined }> =>
  new Promise(done => {
    child.once('message', (reply, handle) =>
      done({ reply: reply as Reply, handle: handle as unknown as Handle | undefined }),
    )
    child.once('error', () => done({ reply: null }))
    // This event fires after the last message.
    child.once('disconnect', () => done({ reply: null }))
  })

/** Finds the descriptor number that the received socket has in this process. */
const findFile = ({ device, inode }: { readonly device: number; readonly inode: number }): number => {
  const found = readdirSync('/proc/self/fd')
    .map(Number)
    .find(fd => {
      try {
        const { dev, ino } = fstatSync(fd)
        return dev === device && ino === inode
      } catch {
        // This was the descriptor of the directory listing itself, which is closed by now.
        return false
      }
    })
  if (found === undefined)
    throw new Failure('E_RUNTIME_UNAVAILABLE', 'A socket was closed while it was opened.')
  return found
}
