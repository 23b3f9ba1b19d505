# Starts Podman's API service. engine.sh sources this file inside its namespaces.
[[ ! -d /var/lib/containers ]] || mount -t tmpfs tmpfs /var/lib/containers || skip 'cannot hide /var/lib/containers'
export CONTAINERS_CONF=$state/containers.conf CONTAINERS_STORAGE_CONF=$state/storage.conf
export DOCKER_HOST=unix:///run/podman.sock
mkdir "$state/networks"
cat >"$CONTAINERS_CONF" <<END
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
http_proxy = false
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
[network]
network_backend = "netavark"
network_config_dir = "$state/networks"
END
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$state/storage"
runroot = "/run/storage"
END

podman system service --time 0 "$DOCKER_HOST" >"$state/service.log" 2>&1 &
await_service test -S /run/podman.sock

# Without systemd, Podman runs no health checks. This loop runs them until a container is healthy.
while sleep 3; do
  for id in $(podman ps --quiet --filter health=starting --filter health=unhealthy); do
    podman healthcheck run "$id" || true
  done
done >/dev/null 2>&1 &
