# Starts containerd and dockerd. engine.sh sources this file inside its namespaces.

# dockerd tunes the kernel and writes to /etc. It may change only the settings of this network namespace.
protect_machine() {
  local directory
  for directory in /proc/sys /proc/sys/net; do mount --bind "$directory" "$directory" || return; done
  for directory in /proc/sys /sys /sys/fs/cgroup; do mount -o remount,bind,ro "$directory" || return; done
  mkdir -p /run/etc/{changes,work} &&
    mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/changes,workdir=/run/etc/work overlay /etc
}
protect_machine || skip 'cannot protect /proc/sys, /sys and /etc'
rm -f /etc/resolv.conf /etc/hosts
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
printf '%s\n' "127.0.0.1 localhost $HOSTNAME" '::1 localhost' >/etc/hosts

mkdir -p "$state/bin" "$HOME/.docker/cli-plugins"
install "$here/runc.sh" "$state/bin/runc"
# dockerd must load no kernel modules.
ln -s /bin/true "$state/bin/modprobe"
ln -s "$state/programs/docker-compose" "$HOME/.docker/cli-plugins/"
export PATH=$state/bin:$state/programs:$PATH DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=$HOME/.docker

cat >"$state/containerd.toml" <<END
version = 2
root = "$state/containerd"
disabled_plugins = [
  "io.containerd.grpc.v1.cri",
  "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs",
]
END
cat >"$state/daemon.json" <<END
{
  "containerd": "/run/containerd/containerd.sock",
  "data-root": "$state/storage",
  "dns": ["127.0.0.1"],
  "exec-opts": ["native.cgroupdriver=cgroupfs"]
}
END
env -i "PATH=$PATH" containerd --config "$state/containerd.toml" >>"$state/service.log" 2>&1 &
await_service test -S /run/containerd/containerd.sock
env -i "PATH=$PATH" dockerd --config-file "$state/daemon.json" >>"$state/service.log" 2>&1 &
await_service docker version
