#!/usr/bin/env bash
# Runs the four unmodified Python programs of a well-known Kafka tutorial's taxi application against a Samsa broker.
#   run.sh            Send a ride every five seconds, as in the tutorial (45 s)
#   run.sh --fast     Send a ride every 0.2 seconds
#   run.sh --verify   Count the output lines and records at the end, and fail if any are missing
here=$(cd "$(dirname "$0")" && pwd)
switches=(fast)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy taxi' >&2; exit 1; }
. "$here/../lib/demo.sh"

# Homebrew has no formula for the client, so on macOS it goes into a virtual environment.
venv=${TEST_CACHE_DIR:-$HOME/.cache/samsa}/taxi-venv
# Keep the tutorial's email.py from shadowing the standard module of that name, which the client imports.
export PYTHONSAFEPATH=1
for python in "$venv/bin/python" python3 /usr/bin/python3; do
  ! "$python" -c 'import kafka' 2>/dev/null || break
done
needs python3-kafka python "$python" -c 'import kafka'
stop_if_missing "python3 -m venv --clear '$venv' && '$venv/bin/pip' install kafka-python==3.0.13"

KAFKA_PORT=$(port KAFKA_PORT 9092)
start_broker --log-level debug
# The programs hard-code localhost:9092, so run copies that use this broker's port.
mkdir "$work/seed" && cd "$work/seed"
for program in "$here"/seed/*.py; do sed "s/localhost:9092/localhost:$KAFKA_PORT/" "$program" >"${program##*/}"; done

# The consumers start at the end of their topics. A consumer is ready once it has sent a ListOffsets request.
consumers_ready() { [ "$(grep -c ListOffsets "$work/broker.log")" -ge 3 ]; }
lines() { grep -c "$1" "$work/$2.log" || true; }
all_done() {
  [ "$(lines 'Transaction Completed' transaction)" -ge 9 ] &&
    [ "$(lines 'Email sent' email)" -ge 9 ] &&
    [ "$(lines 'Data sent to ML' analysis)" -ge 9 ]
}

for program in transaction email analysis; do
  "$python" -u "$program.py" > >(tee "$work/$program.log") 2>&1 &
  pids+=($!)
done
wait_for 'the consumers' 20 consumers_ready

if [ -n "$fast" ]; then
  # Run the unmodified program with a shorter sleep. It never flushes its producer, so the sleep cannot be zero.
  "$python" -u -c 'import time; real_sleep = time.sleep; time.sleep = lambda s: real_sleep(0.2)
exec(open("rides.py").read())' | tee "$work/rides.log"
else
  "$python" -u rides.py | tee "$work/rides.log"
fi
wait_for 'the last messages' 20 all_done
[ -n "$verify" ] || exit 0

records() { samsa consume "$1" --from-beginning | grep -c '"customer_id": "user_[1-9]"'; }
expect_equal 'rides sent' 9 "$(lines '^Ride Details Send Succesfully!$' rides)"
expect_equal 'transactions completed' 9 "$(lines '^Transaction Completed..(user_[1-9])$' transaction)"
expect_equal 'e-mails sent' 9 "$(lines '^Email sent to user_[1-9]@xyz.com!$' email)"
expect_equal 'analyses' 9 "$(lines '^Data sent to ML Model for analysis (user_[1-9])!$' analysis)"
expect_equal 'records in ride_details' 9 "$(records ride_details)"
expect_equal 'records in ride_confirmed' 9 "$(records ride_confirmed)"
total 6 "$work/expected"
