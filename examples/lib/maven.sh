# Checks for Java and downloads programs with Maven. A run.sh sources this file after demo.sh:
#   has_java || skip_example 'this example'
#   maven_jars flume 'Flume 1.11.0' 70 "$here/flume/pom.xml"
#   start flume "${JAVA[@]}" -Xmx128m -cp "$flume/*" ...
# Maven does the downloading, so the mirrors, proxies and credentials in the user's settings.xml apply.

cache=${TEST_CACHE_DIR:-$HOME/.cache/samsa}
# These flags make the JVM start faster and use less memory than the defaults, which suit long-running servers.
JAVA=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData)
# Kafka loads native libraries, such as RocksDB, about which Java otherwise warns.
JAVA+=(--enable-native-access=ALL-UNNAMED)
# When has_java or maven_jars fails, it stores the reason in this variable.
why=

has_java() { # [jdk]: succeeds if Java 25 or later is installed; "jdk" also requires a compiler
  local modules found package=openjdk-25-jre-headless advice
  [ -z "${1:-}" ] || package=openjdk-25-jdk-headless
  advice="apt-get install -y $package, or brew install --cask temurin@25"
  modules=$(java --list-modules 2>/dev/null) || modules=
  found=$(sed -n 's/^java\.base@\([0-9]*\).*/\1/p' <<<"$modules")
  if [ "${found:-0}" -lt 25 ]; then
    why="it needs Java 25 or later${found:+, but found Java $found} ($advice)"
  elif [ -n "${1:-}" ] && [[ $modules != *jdk.compiler@* ]]; then
    why="it needs Java's compiler ($advice)"
  else
    return 0
  fi
  return 1
}

# On shutdown, a Java client waits up to a minute for a server that has also stopped. An example whose programs have no
# child processes can call this function to kill them with SIGKILL on exit instead. Their data is deleted anyway.
kill_on_exit() {
  trap '{ kill -9 $(jobs -p) || true; finish; } 2>/dev/null' EXIT
}

skip_part() { # PART [REASON]: reports that the example continues without PART
  echo "$name: skipping $1: ${2:-$why}." >&2
}
skip_example() { # PART [REASON]: exits with status 77, which examples/verify.sh reports as skipped
  skip_part "$@"
  exit 77
}

# maven_jars sets VARIABLE to a cache directory, which callers must not modify. It returns an error if
# Maven is not installed, and exits if Maven fails. WHAT and MEGABYTES are shown before the download starts.
maven_jars() { # VARIABLE WHAT MEGABYTES POM: downloads the POM's runtime dependencies
  from_maven "$1" "$2" "$3" "$name-$1-$(cksum <"$4" | cut -d ' ' -f 1)" \
    copy-dependencies -f "$4" -DincludeScope=runtime -Dmdep.prependGroupId=true
}

from_maven() { # VARIABLE WHAT MEGABYTES DIRECTORY GOAL OPTION...
  local what=$2 megabytes=$3 directory=$cache/$4 goal=$5 shown=$cache
  printf -v "$1" %s "$directory"
  shift 5
  [ ! -d "$directory" ] || return 0
  command -v mvn >/dev/null || { why="it needs Maven to download $what (apt-get install -y maven, or brew install maven)"; return 1; }
  echo "$name: downloading $what with Maven (about $megabytes MB)." >&2
  [[ $cache != "$HOME"/* ]] || shown="~${cache#"$HOME"}"
  echo "  The download is cached in $shown." >&2
  # Maven keeps every completed file, so an interrupted download resumes. -U makes it retry files that failed before.
  start maven run_maven "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:$goal" -B -U \
    -DoutputDirectory="$work/maven/fetched" "$@"
  show_download
  if ! wait "$(pid_of maven)"; then
    echo "$name: Maven could not download $what. Run the example again to resume. Maven reported:" >&2
    { grep -m 1 '^\[ERROR\]' "$work/maven.log" || tail -n 5 "$work/maven.log"; } >&2
    exit 1
  fi
  # Rename the directory only when it is complete. A concurrent run may have created it first.
  mkdir -p "$cache" && mv "$work/maven/fetched" "$directory.$$" || exit 1
  node -e 'fs.renameSync(...process.argv.slice(1))' "$directory.$$" "$directory" 2>/dev/null || rm -rf "$directory.$$"
  rm -rf "$work/maven"
}
run_maven() { # runs in a separate directory, because Maven leaves files in its working directory
  mkdir -p "$work/maven" && cd "$work/maven" || exit
  MAVEN_OPTS=${MAVEN_OPTS:-${JAVA[*]:1}} exec mvn "$@"
}
show_download() { # shows progress until Maven exits: one updating line on a terminal, otherwise a line every ten seconds
  local started=$SECONDS last_report=$SECONDS line
  while kill -0 "$(pid_of maven)" 2>/dev/null; do
    sleep 0.5
    line=$(awk -v seconds=$((SECONDS - started)) '
      /Downloading from/ { now = $NF; sub(/.*\//, "", now) }
      /Downloaded from/ { files++; sub(/.*\(/, ""); megabytes += $1 / ($2 == "MB" ? 1 : $2 == "kB" ? 1e3 : 1e6) }
      END { printf "  %d s, %d files, %d MB  %.45s", seconds, files, megabytes, now }' "$work/maven.log")
    if [ -t 2 ]; then
      printf '\r%s\033[K' "$line" >&2
    elif [ $((SECONDS - last_report)) -ge 10 ]; then
      echo "$line" >&2
      last_report=$SECONDS
    fi
  done
  [ ! -t 2 ] || printf '\r\033[K' >&2
}
