# Runs a single local OpenSearch node for run.sh, from a temporary copy of the distribution.

fetch_opensearch() { # fails if OpenSearch cannot run on this machine, and stores the reason in $why
  has_java 11 || return
  if has_java 24; then why='OpenSearch 2 needs Java 23 or older'; return 1; fi
  maven_zip opensearch 'OpenSearch 2.19.6' 56 org.opensearch.distribution.integ-test-zip:opensearch:2.19.6
}

start_opensearch() {
  local home=$work/opensearch as=() java_home
  java_home=$(java -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java.home = //p')
  cp -R "$opensearch/opensearch-2.19.6" "$home"
  mkdir "$home/tmp"
  cat >"$home/config/opensearch.yml" <<CONF
discovery.type: single-node
network.host: 127.0.0.1
http.port: ${OPENSEARCH_URL##*:}
transport.port: 0
cluster.routing.allocation.disk.threshold_enabled: false
CONF
  # OpenSearch refuses to run as root.
  if [ "$(id -u)" = 0 ]; then
    chown -R nobody "$home"
    as=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)
  fi
  cd "$home"
  start opensearch ${as[@]+"${as[@]}"} env -u PASSWORD OPENSEARCH_JAVA_HOME="$java_home" OPENSEARCH_TMPDIR="$home/tmp" \
    OPENSEARCH_JAVA_OPTS='-Xms256m -Xmx256m -XX:TieredStopAtLevel=1' bash bin/opensearch
  cd "$OLDPWD"
}
