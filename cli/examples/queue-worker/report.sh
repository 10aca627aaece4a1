#!/bin/sh
# Prints the numbers of waiting and finished jobs.
set -eu

# The network policy admits a new pod a moment after its start.
until redis-cli -h redis ping > /dev/null 2>&1; do sleep 1; done

waiting=$(redis-cli -e -h redis llen jobs)
finished=$(redis-cli -e -h redis get done)
echo "$waiting waiting, ${finished:-0} done"
