#!/bin/sh
# Compresses all files of a folder, several at a time:
#
#     SKEIN_DB=work.db examples/languages/shell/compress.sh /var/backups
#
# Start it again whenever you like, even while it runs or after a kill: no file is done twice, and
# none is forgotten. Run it in two terminals, and they share the work.
set -eu

skein init

# A file that is already queued is not added again. Exit code 1 means that there were no files.
find "$1" -type f ! -name '*.gz' | skein enqueue compress --text --unique-payload --while-processing ||
    [ $? = 1 ]

# gzip removes the file once its compressed copy is complete.
skein work compress --text --until-empty --concurrency 4 -- sh -c 'gzip -f "$(cat)"'

if skein dead ls compress; then
    echo "These have failed. To try them again: skein dead redrive --queue compress --all" >&2
    exit 1
fi
