#!/bin/sh
# PID 1 of the image's containers. The kernel drops signals for which PID 1 has no handler, and Node has none while it
# starts, so a container that is stopped during startup would run until its grace period ends. HAPTIC therefore runs as
# a child, which always receives signals. This shell also reaps the container's orphaned processes.
child= caught=
trap 'caught=1; [ -z "$child" ] || kill -TERM "$child" 2>/dev/null' TERM USR1 INT HUP
# A background command gets no standard input unless it is redirected explicitly.
exec 3<&0
haptic "$@" <&3 3<&- &
child=$!
[ -z "$caught" ] || kill -TERM "$child" 2>/dev/null
# A signal interrupts `wait`, so call it again until the child has exited.
while :; do
  caught=
  wait "$child"
  code=$?
  [ -n "$caught" ] || exit "$code"
done
