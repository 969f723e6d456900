#!/bin/sh
# Ships the lines of a log to another service, and loses none while that is down.
#
#     SKEIN_DB=log.db examples/languages/shell/ship_log.sh /var/log/app.log curl --fail -T - http://logs/app
#
# The lines are kept in a stream. The command gets them, many at once, as its input, and gets them
# again until it succeeds. After a restart it goes on where it stopped.
set -eu
log=$1
shift

skein init
tail -n 0 -F --pid=$$ "$log" | skein stream publish log --text &
reader=$!
skein stream tail log --consumer shipper -- "$@" &
shipper=$!

trap 'kill "$reader" "$shipper"' INT TERM
wait || wait # a signal interrupts the first wait
