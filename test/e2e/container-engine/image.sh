#!/usr/bin/env bash
# Builds a stand-in for a public image from this machine's programs, and imports it into the engine of engine.sh.
# Usage: image.sh NAME:TAG. The last part of NAME is node, postgres, redis or kcat. The tag does not select a version.
set -euo pipefail
image=$1
if [[ -z ${PRIVATE_ENGINE:-} || $HOME != /tmp/isolated.* ]]; then
  echo 'Run image.sh inside engine.sh.' >&2
  exit 2
fi
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
mkdir -p "$root"/{usr/bin,etc} && mkdir -m 1777 "$root/tmp" && ln -s usr/bin "$root/bin"
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/tmp:/bin/sh >"$root/etc/passwd"

add_libraries() {
  local libraries
  libraries=$(ldd "$@" | grep -oP '\s\K/\S+' | sort -u)
  xargs cp --dereference --parents --target-directory "$root" <<<"$libraries"
  # A library may be outside the loader's default directories, as those of a newer GCC are.
  xargs dirname <<<"$libraries" | sort -u >>"$root/etc/ld.so.conf"
  /sbin/ldconfig -X -r "$root"
}

add_programs() {
  local files
  mapfile -t files < <(type -P "$@")
  cp --dereference "${files[@]}" "$root/usr/bin"
  add_libraries "${files[@]}"
}

# The libraries' port checks need these programs.
add_programs sh bash awk cat grep sleep true
path=/usr/bin
name=${image##*/}
case ${name%%:*} in
  node)
    add_programs "$(node -p process.execPath)"
    changes=('CMD ["node"]')
    ;;
  kcat)
    add_programs kcat
    changes=('ENTRYPOINT ["kcat"]')
    ;;
  redis)
    # Debian's redis-server is a link to redis-check-rdb.
    add_programs redis-cli redis-check-rdb
    ln -s redis-check-rdb "$root/usr/bin/redis-server"
    changes=('CMD ["redis-server","--protected-mode","no"]' 'EXPOSE 6379')
    ;;
  postgres)
    home=$(printf '%s\n' /usr/lib/postgresql/* | sort -V | tail -n 1)
    tar -C / -c --exclude bitcode --exclude 'llvmjit*' "${home#/}" usr/share/{postgresql,zoneinfo} | tar -C "$root" -x
    add_libraries "$home"/bin/* "$home"/lib/{uuid-ossp,pgcrypto}.so
    install -d -o 999 "$root"/var/{run/postgresql,lib/postgresql}
    install "$(dirname "$0")/postgres-entrypoint.sh" "$root/usr/bin/docker-entrypoint.sh"
    path+=:$home/bin
    changes=('USER 999' 'ENTRYPOINT ["docker-entrypoint.sh"]' 'CMD ["postgres"]' 'EXPOSE 5432')
    # Docker Engine 20.10 cannot set the signal in an import.
    [[ $PRIVATE_ENGINE != podman ]] || changes+=('STOPSIGNAL SIGINT')
    ;;
  *)
    echo "Cannot build $image: expected node, postgres, redis or kcat." >&2
    exit 2
    ;;
esac
[[ $image == */* ]] || image=library/$image
[[ ${image%%/*} == *.* ]] || image=docker.io/$image
options=("--change=ENV PATH=$path" "${changes[@]/#/--change=}")
[[ $PRIVATE_ENGINE != podman ]] || options+=(--quiet)
tar -C "$root" -c . | "$PRIVATE_ENGINE" import "${options[@]}" - "$image" >/dev/null
