#!/usr/bin/env bash
# Reviews of courses on their way from a REST service through Kafka into PostgreSQL and onto a page:
#   run.sh            a page that is alive, until Ctrl-C
#   run.sh --verify   compares every row, also after the aggregator and the broker were killed
here=$(cd "$(dirname "$0")" && pwd)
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

# A database of its own, on a socket in its directory. PostgreSQL refuses to run as root.
mkdir "$PGHOST"
as=()
if [ "$(id -u)" = 0 ]; then
  chown postgres "$PGHOST"
  as=(setpriv --reuid=postgres --regid=postgres --clear-groups)
fi
(cd "$PGHOST" && ${as[@]+"${as[@]}"} "$postgres/initdb" -U demo -A trust -E UTF8 --locale=C "$PGHOST/data") >"$work/initdb.log" || exit
start postgresql ${as[@]+"${as[@]}"} "$postgres/postgres" -D "$PGHOST/data" -k "$PGHOST" -c listen_addresses= -c fsync=off
start_broker --schema-registry-port "$REGISTRY_PORT"
wait_for 'PostgreSQL' 30 "$postgres/pg_isready"
"$postgres/../bin/psql" -qf "$here/schema.sql"

# Statistics since ever need reviews that stay.
create_topics reviews reviews-valid reviews-fraud --partitions 3 --config retention.ms=-1
create_topics statistics-all-time statistics-90-days --partitions 3 --config cleanup.policy=compact
start_services api fraud statistics sink page

if [ -z "$verify" ]; then
  echo "Open http://localhost:$PAGE_PORT. Ctrl-C ends everything."
  start play node "$here/play.js"
  wait "$(pid_of play)"
fi

node "$here/verify.js" exact | tee "$work/exact"
# Again, and half-way the aggregator and the broker are killed as by a power cut.
start crash node "$here/verify.js" crash
wait_for 'half of the reviews' 60 says crash half
kill_now statistics broker
start_broker --schema-registry-port "$REGISTRY_PORT"
start statistics node "$here/statistics.js"
wait "$(pid_of crash)" || true
grep -v '^half$' "$work/crash.log" | tee "$work/crash"
total 13 "$work/exact" "$work/crash"
