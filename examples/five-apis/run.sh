#!/usr/bin/env bash
# Demonstrates Kafka's five APIs with one short program each. The programs process the orders of a café.
#   run.sh            Run the JavaScript programs in turn, then take orders from the keyboard
#   run.sh java       Do the same with the Java programs
#   run.sh --verify   Run both, and compare their output with expected.txt
here=$(cd "$(dirname "$0")" && pwd)
language=
case "$*" in
'' | --verify) ;;
js | java | 'js --verify' | 'java --verify') language=$1 && shift ;;
*) echo "Usage: $0 [js | java] [--verify]" >&2; exit 2 ;;
esac
# Save standard input as descriptor 4, so that only the last step reads it.
exec 4<&0 </dev/null
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy five-apis' >&2; exit 1; }
. "$here/../lib/demo.sh"
. "$here/../lib/maven.sh"
stop_if_missing

if [ -n "$verify" ] && [ -z "$language" ]; then
  for language in js java; do
    "$here/run.sh" $language --verify >"$work/$language" || [ $? = 77 ] || { cat "$work/$language"; exit 1; }
  done
  total 4 "$work/js" "$work/java"
  exit
fi

if [ "$language" = java ]; then
  { has_java jdk && maven_jars clients 'Kafka Streams 4.4.0' 95 "$here/java/pom.xml"; } || skip_example 'the Java programs'
fi
if ! { has_java && maven_jars worker 'Kafka Connect 4.4.0' 35 "$here/worker/pom.xml"; }; then
  skip_part 'Connect'
  worker=
fi

KAFKA_PORT=$(port KAFKA_PORT 9092) CONNECT_PORT=$(port CONNECT_PORT 8083)
export KAFKA=localhost:$KAFKA_PORT CONNECT=http://127.0.0.1:$CONNECT_PORT
phone=$work/phone.txt board=$work/board.txt

start_worker() {
  { cat "$here/worker/worker.properties"; echo "bootstrap.servers=$KAFKA"; echo "listeners=$CONNECT"; } >"$work/worker.properties"
  start worker "${JAVA[@]}" -Xmx256m -cp "$worker/*" org.apache.kafka.connect.cli.ConnectDistributed "$work/worker.properties"
}
program() { # NAME ARGUMENT...: execs js/name.js or java/Name.java, with its output in $work/NAME.txt
  if [ "$language" = java ]; then
    local class
    class=$(printf %s "${1:0:1}" | tr '[:lower:]' '[:upper:]')${1:1}
    exec "${JAVA[@]}" -Xmx128m -Djava.io.tmpdir="$work" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
      -cp "$clients/*" "$here/java/$class.java" "${@:2}"
  else
    exec node "$here/js/$1.js" "${@:2}"
  fi >"$work/$1.txt"
}
launch() { # NAME ARGUMENT...
  : >"$work/$1.txt"
  start "$1" program "$@"
}
run() { # NAME ARGUMENT...: runs the program to completion and shows its output
  launch "$@"
  wait "$(pid_of "$1")" || { echo "$name: $1 failed:"; tail -n 20 "$work/$1.log"; exit 1; } >&2
  show "$work/$1.txt"
}
follow() { # NAME FILE LINES: waits until the program has written LINES lines to FILE, then shows the file
  wait_for "$3 lines in ${2##*/}" 90 has_lines "$@"
  show "$2"
}
has_lines() { # NAME FILE LINES
  log_contains "$1" '' || true # exits if the program is no longer running
  [ "$(wc -l <"$2")" -ge "$3" ]
}
stop() { # NAME: stops the program gracefully
  kill "$(pid_of "$1")"
  wait "$(pid_of "$1")" || true
}
show() { # [FILE]: prints FILE or standard input; with --verify, saves it for comparison instead
  if [ -n "$verify" ]; then cat "$@" >>"$work/shown"; else cat "$@"; fi
}
step() { printf '\n== %s\n' "$1" | show; }

kill_on_exit
start_broker
[ -z "$worker" ] || start_worker

step 'The admin client creates the topics'
run admin

step 'The producer sends six orders'
run producer

step 'The consumer reads them'
launch consumer
follow consumer "$work/consumer.txt" 6
stop consumer

step 'Streams counts the drinks and keeps running'
launch streams
follow streams "$work/streams.txt" 6

if [ -z "$worker" ]; then
  [ -z "$verify" ] || node "$here/verify.js" "$work/shown" 4
  exit
fi

step 'Connect reads orders from phone.txt, and writes the counts to board.txt'
printf '%s\n' tea cocoa >"$phone"
wait_for 'the Connect worker' 90 log_contains worker 'Kafka Connect started'
run connect "$phone" "$board"

step 'board.txt has the counts, including the tea and the cocoa from phone.txt'
follow worker "$board" 8

step 'The admin client shows that the consumer is lagging'
run admin

step 'The consumer resumes from its committed offsets'
launch consumer
follow consumer "$work/consumer.txt" 2
stop consumer

if [ -z "$verify" ]; then
  printf '\nType a drink. It is appended to phone.txt, and its new count is read from board.txt.\nPress Ctrl-C to stop.\n'
  tail -n 0 -f "$board" &
  pids+=($!)
  cat <&4 >>"$phone" &
  pids+=($!)
  wait $!
  exit
fi

# The last step tests only the worker and the broker, so it runs for only one of the languages.
[ "$language" = js ] || { node "$here/verify.js" "$work/shown" 8; exit; }
step 'board.txt after killing the worker, ordering a lemonade and restarting the worker'
wait_for 'the worker to commit its offsets' 30 node "$here/saved.js" "$phone" "$board"
kill_now worker
echo lemonade >>"$phone"
start_worker
follow worker "$board" 9
node "$here/verify.js" "$work/shown" 9
