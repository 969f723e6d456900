#!/bin/sh
# A durable cron: runs the commands of a crontab, also on several hosts or in several
# processes at once.
#
#     SKEIN_DB=cron.db examples/languages/shell/cron.sh crontab
#
# Each occurrence runs its command once, however many copies of this script run. One run makes up
# for all missed occurrences. A command that fails is retried twice, and is then listed by
# `skein dead ls cron`.
set -eu

# A line has five fields and a command, which is also the name of its schedule.
while read -r minute hour day month weekday command; do
    case $minute in '' | '#'*) continue ;; esac
    skein schedule add "$command" cron "$minute $hour $day $month $weekday" "$command" --text \
        --missed once --no-overlap
done < "$1"

skein schedule run &
scheduler=$!
# The command is the payload, and so the input of a shell.
skein work cron --text --concurrency 10 -- sh &
worker=$!

trap 'kill "$scheduler" "$worker"' INT TERM
wait || wait # a signal interrupts the first wait; the second lets running commands finish
