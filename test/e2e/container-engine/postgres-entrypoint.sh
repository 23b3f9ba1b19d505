#!/bin/bash
# The entry point of the stand-in for the postgres image. As in that image, the server starts twice, and Testcontainers
# waits for the second start. Any password is accepted.
set -euo pipefail
shopt -s nullglob
export PGDATA=/var/lib/postgresql/cluster PGUSER=${POSTGRES_USER:-postgres}
database=${POSTGRES_DB:-$PGUSER}
initdb --username "$PGUSER" --auth trust --encoding UTF8 --no-sync
printf '%s\n' "listen_addresses = '*'" 'jit = off' >>"$PGDATA/postgresql.conf"
echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
pg_ctl --options "-c listen_addresses='' -c fsync=off" start
[[ $database == postgres ]] || createdb "$database"
for script in /docker-entrypoint-initdb.d/*.sql; do psql --set ON_ERROR_STOP=1 --file "$script" "$database"; done
pg_ctl stop
[[ $1 != -* ]] || set -- postgres "$@"
exec "$@"
