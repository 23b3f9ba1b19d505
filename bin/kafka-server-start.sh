#!/bin/sh
# Starts a Samsa broker. The usage is the same as for Apache Kafka's script:
#   kafka-server-start.sh [-daemon] server.properties [--override key=value]...
# With -daemon, the broker runs in the background and writes its output to kafkaServer.out in
# LOG_DIR (default: the logs/ directory next to bin/). Other options are passed to `samsa start`.
set -eu
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)

daemon=
case ${1-} in
-daemon) daemon=1; shift ;;
esac
case ${1-} in
'')
  echo "Usage: $0 [-daemon] server.properties [--override key=value]..." >&2
  exit 1
  ;;
--version) exec node "$bin/samsa" --version ;;
esac

if [ -z "$daemon" ]; then exec node "$bin/samsa" start "$@"; fi
logs=${LOG_DIR:-$(dirname -- "$bin")/logs}
mkdir -p "$logs"
nohup node "$bin/samsa" start "$@" >"$logs/kafkaServer.out" 2>&1 </dev/null &
