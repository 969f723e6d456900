#!/bin/sh
# Runs the three programs as their users do: shell_test.sh <folder of skein>
set -eu
PATH=$1:$PATH
programs=$(CDPATH='' cd -- "$(dirname -- "$0")/../../examples/languages/shell" && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
export SKEIN_DB="$folder/app.db"

fail() {
    echo "$*" >&2
    exit 1
}

# Waits until a file is there.
wait_for() {
    for attempt in $(seq 600); do
        [ ! -s "$1" ] || return 0
        sleep 0.1
    done
    fail "$1 does not come"
}

echo "compress.sh: two at once, over names with spaces"
mkdir files
for i in $(seq 20); do
    echo "text $i" > "files/file $i"
done
"$programs/compress.sh" files &
"$programs/compress.sh" files
wait $!
[ "$(ls files | grep -c 'gz$')" = 20 ] || fail "not all files are compressed: $(ls files)"
[ "$(zcat files/*.gz | sort -u | wc -l)" = 20 ] || fail "contents are missing"

echo "cron.sh: a command of a crontab"
cat > crontab <<'EOF'
# comment
0 0 1 1 * echo "$SKEIN_QUEUE" > fired
EOF
"$programs/cron.sh" crontab &
cron=$!
until skein schedule fire 'echo "$SKEIN_QUEUE" > fired' 2> /dev/null; do sleep 0.1; done
wait_for fired
[ "$(cat fired)" = cron ] || fail "the command has run with $(cat fired)"
kill $cron
wait $cron

echo "ship_log.sh: a service that is down at first"
touch app.log
cat > service <<'EOF'
#!/bin/sh
[ -e is_up ] && cat >> shipped
EOF
chmod +x service
"$programs/ship_log.sh" app.log ./service 2> errors &
shipper=$!
until [ -s errors ]; do
    echo "line" >> app.log
    sleep 0.1
done
touch is_up
wait_for shipped
grep -q '^"line"$' shipped || fail "shipped: $(cat shipped)"
kill $shipper
wait $shipper
