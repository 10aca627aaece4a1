#!/bin/sh
# Takes numbers from the list `jobs`, and pushes their prime factors to the list `results`.
set -eu

redis() { redis-cli -e -h redis "$@"; }

# The network policy admits a new pod a moment after its start.
until redis ping > /dev/null 2>&1; do sleep 1; done

# A job stays in this list until it is done. After a crash, the next pod of this name, such as worker.2, resumes it.
current="current:$(cat /etc/hostname)"

# On SIGTERM, finishes the current job and exits.
stopping=false
trap 'stopping=true' TERM

until $stopping; do
  job=$(redis lindex "$current" 0)
  [ -n "$job" ] || job=$(redis blmove jobs "$current" right left 1)
  [ -n "$job" ] || continue

  result=$(factor -- "$job" 2>&1) || true
  redis incr done > /dev/null
  redis lpush results "$result" > /dev/null
  redis del "$current" > /dev/null
  printf '%s\n' "$result"
done
