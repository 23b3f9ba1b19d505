#!/usr/bin/env bash
# Fifty cars send OBD data over MQTT. Services built on Kafka alert the drivers and control who can see which data.
#   run.sh            Run the web page until Ctrl-C
#   run.sh --verify   Check the services' results against the simulation, and test access control
# Set NO_OPENSEARCH=1 to skip log search, which needs Java and a download.
here=$(cd "$(dirname "$0")" && pwd -P)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy vehicles' >&2; exit 1; }
. "$here/../lib/demo.sh"
. "$here/../lib/maven.sh"
. "$here/opensearch.sh"

iso_codes=/usr/share/iso-codes/json
[ -d "$iso_codes" ] || iso_codes=$homebrew/share/iso-codes/json
export ISO_CODES=${ISO_CODES:-$iso_codes}
needs mosquitto mosquitto command -v mosquitto
needs mosquitto-clients mosquitto command -v mosquitto_pub
needs influxdb influxdb@1 command -v influxd
needs iso-codes iso-codes test -r "$ISO_CODES/iso_3166-2.json"
stop_if_missing
if [ -z "$is_copy" ] && [ -d "$root/src" ] && [ ! -d "$root/node_modules/jose" ]; then
  printf '%s: the jose library is missing. To install it, run:\n  %s\n' "$name" "npm --prefix '$root' ci" >&2
  exit 1
fi

KAFKA_PORT=$(port KAFKA_PORT 9092) MQTT_PORT=$(port MQTT_PORT 1883)
export MQTT_PORT KAFKA=localhost:$KAFKA_PORT LOG_DIRECTORY=$work CLIENTS_DIRECTORY=$work/clients
address() { export "$1_URL=http://${3:-localhost}:$(port "$1_PORT" "$2")"; } # NAME PORT [HOST]
address PAGE 8080
address REGISTRY 8081 127.0.0.1
address LOGIN 8180
address USERS 8181
address DEVICES 8182
address PLACES 8183
# Use a short token lifetime, so that every service has to re-authenticate during the checks.
[ -z "$verify" ] || export CLIENT_TOKEN_SECONDS=30

export SEARCH_URL=
why='NO_OPENSEARCH is set'
if [ -z "${NO_OPENSEARCH:-}" ] && fetch_opensearch; then
  address SEARCH 8184
  address OPENSEARCH 9200 127.0.0.1
  start_opensearch
else
  skip_part 'log search'
fi

# Each service gets its own client secret, in a properties file that Java clients, samsa/streams and the CLI all accept.
secret() { od -An -N"$1" -tx1 /dev/urandom | tr -d ' \n'; }
export PASSWORD=${PASSWORD:-$(secret 5)}
mkdir -m 700 "$CLIENTS_DIRECTORY"
for client in admin login users places devices bridge registry \
  intake rules history health notify sink shipper indexer search; do
  cat >"$CLIENTS_DIRECTORY/$client.properties" <<PROPERTIES
security.protocol=SASL_PLAINTEXT
sasl.mechanism=OAUTHBEARER
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;
sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
sasl.oauthbearer.token.endpoint.url=$LOGIN_URL/token
sasl.oauthbearer.client.credentials.client.id=$client
sasl.oauthbearer.client.credentials.client.secret=$(secret 16)
PROPERTIES
done
as_admin() { CLIENT_PROPERTIES=$CLIENTS_DIRECTORY/admin.properties node "$@"; }
start_as() { start "$1" env CLIENT_PROPERTIES="$CLIENTS_DIRECTORY/$1.properties" node "$here/services/$1.js"; }
start_command() { # CLIENT COMMAND...: starts a bin/samsa command with that client's credentials
  start "$1" node "$root/bin/samsa" "${@:2}" --bootstrap-server "$KAFKA" --command-config "$CLIENTS_DIRECTORY/$1.properties"
}
wait_until() { # TEXT PROGRAM...
  local program
  for program in "${@:2}"; do wait_for "$program" 120 log_contains "$program" "$1"; done
}

echo 'Starting the login server, the broker and the databases.'
start_as login
start_mosquitto
INFLUXDB_DATA_QUERY_LOG_ENABLED=false start_influxdb 7d vehicles
start broker node "$root/bin/samsa" start "$here/broker.properties" --data-dir "$work/data" --no-console \
  --set "listeners=SASL_PLAINTEXT://$KAFKA" \
  --set "sasl.oauthbearer.expected.issuer=$LOGIN_URL" --set "sasl.oauthbearer.jwks.endpoint.url=$LOGIN_URL/jwks"
wait_until 'KafkaServer id=[0-9]*\] started' broker
wait_until 'can authenticate' login
as_admin "$here/setup.js"

echo 'Starting the services.'
start_command registry schema-registry --set "listeners=$REGISTRY_URL" --set authentication.method=NONE \
  --set kafkastore.topic=registry-schemas --set schema.registry.group.id=registry
start_command bridge mqtt --connect "mqtt://127.0.0.1:$MQTT_PORT" --client-id bridge --dead-letter-topic unreadable \
  --route 'vehicles/+/obd => obd key={1}' \
  --route 'vehicles/+/checkup => obd-checkups key={1}' \
  --route 'drivers/{key} <= notifications'
for service in users places devices notify shipper page; do start_as "$service"; done
wait_until 'Server started' registry
for service in intake rules history health sink; do start_as "$service"; done
wait_until 'API is running' users places devices
wait_until 'is running$' login notify shipper page intake rules history health sink
wait_until Connected bridge
node "$here/world/people.js"

if [ -n "$SEARCH_URL" ]; then
  echo 'Waiting for OpenSearch.'
  wait_until '\] started$' opensearch
  for service in indexer search; do start_as "$service"; done
  wait_until 'is running$' indexer
  wait_until 'API is running' search
fi

if [ -z "$verify" ]; then
  [ -z "$is_copy" ] && [ -d "$root/src" ] && command=bin/samsa || command='npx samsa'
  cat <<TEXT

Open $PAGE_URL and log in with the password $PASSWORD as one of these users:
  ada   admin      sam   support
  olga  owner      dan   driver in Olga's family
To watch the alerts in Kafka with admin credentials, run:
  $command consume alerts --follow -b $KAFKA \\
    --command-config $CLIENTS_DIRECTORY/admin.properties
Press Ctrl-C to stop.
TEXT
  start fleet node "$here/world/fleet.js"
  watch_programs fleet
fi

echo 'Running the checks.'
start phones mosquitto_sub -h 127.0.0.1 -p "$MQTT_PORT" -i phones -q 1 -t 'drivers/#' -F '%t %p'
wait_until 'as phones' mosquitto
as_admin "$here/verify/main.js"
