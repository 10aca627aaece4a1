#!/bin/sh
# Tutti @VERSION@: all commands and a node in one file, with its own Node.js. A compressed archive follows this script.
#
# The first start unpacks the archive into a folder of the user's cache, and each start runs the program from there. Node.js can
# also build one executable (SEA), but that holds a single script. A node needs more on disk: it starts workers and processes that
# outlive it, loads an addon, and runs Node.js with flags.
#
# The folder is below /var/cache for root, and below $XDG_CACHE_HOME or ~/.cache for others. TUTTI_CACHE names another one.
set -eu
umask 022

refuse() {
  printf 'error: %s\n   why: %s\n   try: %s\n' "$1" "$2" "$3" >&2
  exit 1
}

if [ -n "${TUTTI_CACHE:-}" ]; then
  cache=$TUTTI_CACHE
elif [ "$(id -u)" = 0 ]; then
  # Never below $HOME: sudo may preserve the user's, who could then replace what root runs.
  cache=/var/cache/tutti-versions
else
  cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/tutti-versions
fi
program=$cache/@ID@

# Another user must not be able to put a program here.
check_owner() {
  if [ -L "$1" ] || [ ! -O "$1" ]; then
    refuse "the program in $1 is not started" 'the folder belongs to another user' 'TUTTI_CACHE=FOLDER, with a folder of your own'
  fi
}

unpack() {
  mkdir -p "$cache" 2>/dev/null ||
    refuse 'Tutti cannot unpack itself' "$cache cannot be created" 'TUTTI_CACHE=FOLDER, with a folder of your own'
  check_owner "$cache"
  chmod go-w "$cache"
  unfinished=$cache/unfinished.$$
  trap 'rm -rf "$unfinished"' EXIT
  trap 'exit 130' INT TERM HUP
  # Remove the leftovers of a killed start. In containers, the next start often has the same process id.
  rm -rf "$unfinished"
  mkdir "$unfinished"
  tail -c +@START "$0" | gzip -dc | tar -xf - -C "$unfinished" ||
    refuse 'Tutti cannot unpack itself' "$cache is full, or this file is damaged" 'free 150 MB there, or copy the file again'
  # A concurrent start may already have unpacked this version.
  mv -T "$unfinished" "$program" 2>/dev/null || [ -d "$program" ]
  # Remove other versions, unless a process runs from them, such as a daemon that has not been restarted yet.
  for other in "$cache"/[0-9]*; do
    [ "$other" = "$program" ] || ls -l /proc/[0-9]*/exe 2>/dev/null | grep -qF " $other/" || rm -rf "$other"
  done
  rm -rf "$unfinished"
  trap - EXIT INT TERM HUP
}

[ -d "$program" ] || unpack
check_owner "$cache"
check_owner "$program"
# The command name that Tutti shows in its hints.
TUTTI_FILE=$0
export TUTTI_FILE
exec "$program/bin/node" "$program/cli/bin.mjs" "$@"
