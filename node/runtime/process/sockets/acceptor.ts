/** Starts the command for each connection, as inetd does (systemd.socket(5), Accept=yes). */
import type { ContainerSpec } from '../../../../scheduler/index.ts'

/** The same default as in systemd. */
const CONNECTIONS_MAX = 64

/**
 * A Perl accept loop. Its arguments are the maximum number of connections, the maximum per source address (0 for no
 * limit), and the command. Each child gets its connection as file descriptor 3. Connections over a limit are closed. A
 * signal stops the acceptor, but lets the children finish.
 */
const ACCEPT = `
use strict;
use POSIX ();
use Socket qw(:DEFAULT inet_ntop);
my ($max, $maxPerSource) = splice @ARGV, 0, 2;
my @listeners = map { open(my $listener, '+<&=', $_) or die "file $_: $!\\n"; $listener } 3 .. 2 + $ENV{LISTEN_FDS};
my (%sources, %counts, $isFull);
$SIG{CHLD} = sub {};

sub sourceOf {
  my ($address) = @_;
  my $family = length $address < 2 ? AF_UNIX : sockaddr_family($address);
  if ($family == AF_INET) {
    my ($port, $host) = unpack_sockaddr_in($address);
    return (inet_ntoa($host), $port);
  }
  return if $family != AF_INET6;
  my ($port, $host) = unpack_sockaddr_in6($address);
  my $text = inet_ntop(AF_INET6, $host);
  $text =~ s/^::ffff:(?=\\d+\\.)//;
  return ($text, $port);
}

sub serve {
  my ($connection, $source, $port) = @_;
  close $_ for @listeners;
  POSIX::dup2(fileno $connection, 3);
  delete @ENV{qw(REMOTE_ADDR REMOTE_PORT)};
  @ENV{qw(REMOTE_ADDR REMOTE_PORT)} = ($source, $port) if defined $source;
  @ENV{qw(LISTEN_PID LISTEN_FDS LISTEN_FDNAMES)} = ($$, 1, 'connection');
  { no warnings; exec { $ARGV[0] } @ARGV }
  print STDERR "$ARGV[0]: $!\\n";
  POSIX::_exit(127);
}

while (1) {
  my $ready = '';
  vec($ready, fileno $_, 1) = 1 for @listeners;
  my $count = select($ready, undef, undef, undef);
  while ((my $pid = waitpid(-1, POSIX::WNOHANG)) > 0) {
    my $source = delete $sources{$pid};
    delete $counts{$source} if defined $source && --$counts{$source} == 0;
    $isFull = 0;
  }
  next if $count < 1;
  for my $listener (grep { vec($ready, fileno $_, 1) } @listeners) {
    my $address = accept(my $connection, $listener);
    if (!$address) {
      # Without files or memory, the connection stays ready.
      select(undef, undef, undef, 0.1) if !$!{EAGAIN} && !$!{EINTR} && !$!{ECONNABORTED};
      next;
    }
    my ($source, $port) = sourceOf($address);
    my $key = $source // '';
    if (keys %sources >= $max || ($maxPerSource && defined $source && ($counts{$key} // 0) >= $maxPerSource)) {
      print STDERR "too many connections: one from $key is closed\\n" if !$isFull++;
      next;
    }
    my $pid = fork;
    if (!defined $pid) {
      print STDERR "a connection from $key is closed: $!\\n";
      next;
    }
    serve($connection, $source, $port) if $pid == 0;
    $sources{$pid} = $key;
    $counts{$key}++;
  }
}
`

/** The arguments that precede the command. */
export const acceptorArgs = (
  perl: string,
  { connectionsMax = CONNECTIONS_MAX, connectionsMaxPerSource = 0 }: ContainerSpec,
): readonly string[] => [
  perl,
  '-MErrno',
  '-e',
  ACCEPT,
  '--',
  String(connectionsMax),
  String(connectionsMaxPerSource),
]
