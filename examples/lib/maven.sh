# Java for the demos, and programs from Maven. A run.sh sources this after demo.sh:
#   has_java 17 || leave_out 'The demo'
#   maven_jars flume 'Flume 1.11.0' 70 "$here/flume/pom.xml"
#   start flume "${JAVA[@]}" -Xmx128m -cp "$flume/*" ...
# Maven does the fetching, so the mirrors, proxies and passwords of the user's settings.xml apply.

cache=${TEST_CACHE_DIR:-$HOME/.cache/samsa}
# Starts sooner and takes less memory than the defaults, which suit a server that runs for months.
JAVA=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData)
# has_java, maven_jars and maven_zip say here why they failed.
why=

has_java() { # VERSION [jdk]: that one or a later; with jdk, one that can compile
  local modules found package=default-jre-headless advice
  [ -z "${2:-}" ] || package=default-jdk-headless
  advice="apt-get install -y $package, or brew install --cask temurin@21"
  modules=$(java --list-modules 2>/dev/null) || modules=
  found=$(sed -n 's/^java\.base@\([0-9]*\).*/\1/p' <<<"$modules")
  if [ "${found:-0}" -lt "$1" ]; then
    why="it needs Java $1 or later${found:+, and this is Java $found} ($advice)"
  elif [ -n "${2:-}" ] && [[ $modules != *jdk.compiler@* ]]; then
    why="it needs Java's compiler ($advice)"
  else
    return 0
  fi
  return 1
}

# A Java client that is asked to stop waits up to a minute for a server that has stopped too. A demo whose programs
# have no children calls this to have them killed at its end instead; their data is thrown away in any case.
end_by_force() {
  trap '{ kill -9 $(jobs -p) || true; finish; } 2>/dev/null' EXIT
}

without() { # PART [REASON]: the demo goes on without it
  echo "$name: $1 is left out: ${2:-$why}." >&2
}
leave_out() { # WHAT [REASON]: ends the demo, with the status that examples/verify.sh lists as left out
  without "$@"
  exit 77
}

# Both set VARIABLE to a directory of the cache, which is to be read only. They fail where Maven is missing, and end
# the demo where Maven itself fails. WHAT and MEGABYTES are told before the download begins.
maven_jars() { # VARIABLE WHAT MEGABYTES POM: the jars that the pom's dependencies need to run
  from_maven "$1" "$2" "$3" "$name-$1-$(cksum <"$4" | cut -d ' ' -f 1)" \
    copy-dependencies -f "$4" -DincludeScope=runtime -Dmdep.prependGroupId=true
}
maven_zip() { # VARIABLE WHAT MEGABYTES GROUP:ARTIFACT:VERSION: the zip, unpacked
  local artifact=${4#*:}
  from_maven "$1" "$2" "$3" "${artifact//:/-}" unpack -Dartifact="$4:zip"
}

from_maven() { # VARIABLE WHAT MEGABYTES DIRECTORY GOAL OPTION...
  local what=$2 megabytes=$3 directory=$cache/$4 goal=$5 shown=$cache
  printf -v "$1" %s "$directory"
  shift 5
  [ ! -d "$directory" ] || return 0
  command -v mvn >/dev/null || { why="it needs Maven to fetch $what (apt-get install -y maven, or brew install maven)"; return 1; }
  echo "$name: fetching $what with Maven, about $megabytes MB." >&2
  [[ $cache != "$HOME"/* ]] || shown="~${cache#"$HOME"}"
  echo "  This happens once; it is kept in $shown." >&2
  # Maven keeps each file that has arrived, so an interrupted download goes on where it was. -U makes it ask again
  # for a file that it could not get last time.
  start maven run_maven "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:$goal" -B -U \
    -DoutputDirectory="$work/maven/fetched" "$@"
  show_download
  if ! wait "$(pid_of maven)"; then
    echo "$name: Maven could not fetch $what. The next run goes on from here. Maven says:" >&2
    { grep -m 1 '^\[ERROR\]' "$work/maven.log" || tail -n 5 "$work/maven.log"; } >&2
    exit 1
  fi
  # The directory gets its name only when it is whole. Another run may have been quicker.
  mkdir -p "$cache" && mv "$work/maven/fetched" "$directory.$$" || exit 1
  node -e 'fs.renameSync(...process.argv.slice(1))' "$directory.$$" "$directory" 2>/dev/null || rm -rf "$directory.$$"
  rm -rf "$work/maven"
}
run_maven() { # in a directory of its own, because Maven leaves files where it runs
  mkdir -p "$work/maven" && cd "$work/maven" || exit
  MAVEN_OPTS=${MAVEN_OPTS:-${JAVA[*]:1}} exec mvn "$@"
}
show_download() { # until Maven has ended: one line that changes on a terminal, elsewhere a line every ten seconds
  local began=$SECONDS told=$SECONDS line
  while kill -0 "$(pid_of maven)" 2>/dev/null; do
    sleep 0.5
    line=$(awk -v seconds=$((SECONDS - began)) '
      /Downloading from/ { now = $NF; sub(/.*\//, "", now) }
      /Downloaded from/ { files++; sub(/.*\(/, ""); megabytes += $1 / ($2 == "MB" ? 1 : $2 == "kB" ? 1e3 : 1e6) }
      END { printf "  %d s, %d files, %d MB  %.45s", seconds, files, megabytes, now }' "$work/maven.log")
    if [ -t 2 ]; then
      printf '\r%s\033[K' "$line" >&2
    elif [ $((SECONDS - told)) -ge 10 ]; then
      echo "$line" >&2
      told=$SECONDS
    fi
  done
  [ ! -t 2 ] || printf '\r\033[K' >&2
}
