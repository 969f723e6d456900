#!/bin/sh
# A worker in SQLite's shell, see kills.py.
#
#     transport_worker.sh SHELL EXTENSION DATABASE NAME LEASE
set -eu

shell=$1 extension=$2 path=$3 name=$4 lease=$5

sql() {
    "$shell" -batch -bail -init /dev/null -cmd '.timeout 60000' -cmd ".load $extension" "$path" "$1"
}

while true; do
    claimed=$(sql "SELECT json_group_array(json_object('seq', seq, 'group', group_id, 'token', token,
        'payload', payload)) FROM skein_claim_messages('$name', 1, json_object('visibility_s', $lease))")
    if [ "$claimed" = '[]' ]; then
        sleep 0.05
        continue
    fi
    # The payloads are numbers, so that nothing here needs to be quoted.
    ended=$(sql "CREATE TEMP TABLE m AS SELECT value ->> 'seq' AS seq, value ->> 'group' AS name,
            value ->> 'token' AS token, CAST(value ->> 'payload' AS INTEGER) AS left
            FROM json_each('$claimed');
        BEGIN IMMEDIATE;
        SELECT iif(iif(skein_ack_message(token), iif(left > 0,
            skein_publish_message(name, CAST(left - 1 AS TEXT)), 1), 0), 'done ', 'stale ') || seq
            FROM m;
        COMMIT")
    echo "$ended"
done
