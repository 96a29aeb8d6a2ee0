#!/usr/bin/env bash
# The first process in new namespaces. It isolates them from the host, and runs its arguments.
# When they exit, the kernel kills all other processes, and drops all mounts and firewall rules.
set -euo pipefail
if [ $$ != 1 ] || [ -n "$(ip route)" ]; then
  echo 'This script needs its own namespaces. Run main.ts instead.' >&2 && exit 2
fi

# One address, and no route out.
hostname sandbox
ip link set lo up
ip link add host0 up type bridge
ip address add 10.77.0.1/24 dev host0

# Private directories. The new /run also hides any Docker socket of the host.
mount --bind "${SANDBOX:?}" "$SANDBOX"
cd "$SANDBOX"
mkdir -p etc/{upper,work} logs tmp var/{lib,log}
ln -s /run var/run
mount --bind var /var
mount -t tmpfs none /run
mount -t overlay none -o "lowerdir=/etc,upperdir=$PWD/etc/upper,workdir=$PWD/etc/work" /etc
rm -rf /etc/{containerd,docker,hosts,resolv.conf}
echo '127.0.0.1 localhost sandbox' > /etc/hosts
echo 'nameserver 10.77.0.1' > /etc/resolv.conf

# Only the sandbox's own cgroups are visible.
umount --recursive /sys
mount -t sysfs none /sys
mount -o remount,bind,ro /sys
mount -t tmpfs none /sys/fs/cgroup
for controller in $(cut -d : -f 2 /proc/self/cgroup); do
  mount --mkdir -t cgroup -o "$controller" cgroup "/sys/fs/cgroup/${controller#name=}"
done

# Of the sysctls, only those of this network namespace stay writable.
for directory in /proc/sys/*; do
  [ "$directory" = /proc/sys/net ] || mount -o bind,ro "$directory" "$directory"
done
# The kubelet requires these values, and reads the kernel log. It gets plain files instead.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" > "$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --bind /dev/null /dev/kmsg
mount -o remount,bind,ro /
mount --make-rshared /

export HOME=$PWD/home TMPDIR=$PWD/tmp XDG_RUNTIME_DIR=$PWD/tmp KUBECONFIG=$PWD/kube/config.json
export PATH=$PWD/bin:$PWD/debian/usr/bin:$PWD/debian/usr/sbin:$PWD/conda/bin:$PATH
export DOCKER_HOST=unix://$PWD/docker.sock DOCKER_CLI_HINTS=false OTEL_SDK_DISABLED=true
cd project
exec tini-static -- "$@"
