#!/usr/bin/env bash
# Streams course reviews from a REST service through Kafka into PostgreSQL, and shows them on a web page.
#   run.sh            Run the live page until Ctrl-C
#   run.sh --verify   Check every row, including after killing the aggregator and the broker
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy reviews' >&2; exit 1; }
. "$here/../lib/demo.sh"

# Neither Debian nor Homebrew puts the server on the PATH. The last match is the newest version.
postgres=
for directory in /usr/lib/postgresql/[1-9][0-9]/bin "$homebrew"/opt/postgresql@*/bin; do
  [ ! -x "$directory/initdb" ] || postgres=$directory
done
needs postgresql postgresql@17 test -n "$postgres"
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092) API_PORT=$(port API_PORT 8081) PAGE_PORT=$(port PAGE_PORT 8080)
REGISTRY_PORT=$(port REGISTRY_PORT 8085)
export SCHEMA_REGISTRY_URL=http://localhost:$REGISTRY_PORT
export API_PORT PAGE_PORT KAFKA=localhost:$KAFKA_PORT API=http://localhost:$API_PORT
export PGHOST=$work/database PGUSER=demo PGDATABASE=postgres

# Start a private database server on a Unix socket in the work directory. PostgreSQL refuses to run as root.
mkdir "$PGHOST"
as=()
if [ "$(id -u)" = 0 ]; then
  chown postgres "$PGHOST"
  as=(setpriv --reuid=postgres --regid=postgres --clear-groups)
fi
(cd "$PGHOST" && ${as[@]+"${as[@]}"} "$postgres/initdb" -U demo -A trust -E UTF8 --locale=C "$PGHOST/data") >"$work/initdb.log" || exit
start postgresql ${as[@]+"${as[@]}"} "$postgres/postgres" -D "$PGHOST/data" -k "$PGHOST" -c listen_addresses= -c fsync=off
start_broker --seed "$here/seed" --schema-registry-port "$REGISTRY_PORT"
wait_for 'PostgreSQL' 30 "$postgres/pg_isready"
"$postgres/../bin/psql" -qf "$here/schema.sql"

start_services api fraud statistics sink page

if [ -z "$verify" ]; then
  echo "Open http://localhost:$PAGE_PORT. Press Ctrl-C to stop."
  start play node "$here/play.js"
  wait "$(pid_of play)"
fi

node "$here/verify.js" exact | tee "$work/exact"
# Send more reviews, and kill the aggregator and the broker with SIGKILL halfway through.
start crash node "$here/verify.js" crash
wait_for 'half of the reviews' 60 log_contains crash half
kill_now statistics broker
start_broker --seed "$here/seed" --schema-registry-port "$REGISTRY_PORT"
start statistics node "$here/statistics.js"
wait "$(pid_of crash)" || true
grep -v '^half$' "$work/crash.log" | tee "$work/crash"
total 13 "$work/exact" "$work/crash"
