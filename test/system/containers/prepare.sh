#!/usr/bin/env bash
# Fills $SANDBOX with everything that needs the network. $1 is the root of the lockmesh project.
set -euo pipefail
cd "${SANDBOX:?}"
export npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false

# The packages are only unpacked. Installing them would start an engine on the host.
mkdir debian
apt-get download -qq -o APT::Sandbox::User=root \
  busybox-static containerd containernetworking-plugins docker.io iptables libdevmapper1.02.1 \
  libip4tc2 libip6tc2 libnetfilter-conntrack3 libnfnetlink0 libxtables12 runc tini
for package in *.deb; do dpkg --extract "$package" debian; done
# Later kubelets reject cgroup v1 by default.
micromamba create --yes --quiet --prefix "$SANDBOX/conda" --override-channels \
  --channel conda-forge docker-compose etcd kubernetes-{client,node,server}=1.34

mkdir -p bin home/.docker/cli-plugins
ln -s "$SANDBOX/conda/bin/docker-compose" home/.docker/cli-plugins
libraries=$(echo "$SANDBOX"/debian/usr/lib/*-linux-gnu)
for name in ip{,6}tables{,-save,-restore}; do
  cat > "bin/$name" <<END
#!/bin/sh
export LD_LIBRARY_PATH=$libraries XTABLES_LIBDIR=$libraries/xtables
exec xtables-legacy-multi $name "\$@"
END
  chmod +x "bin/$name"
done

# A stand-in for the Dockerfile's base image, with the host's Node and npm.
mkdir -p image/{bin,etc,root,usr/bin,usr/local/bin,usr/local/lib}
install -d -m 1777 image/tmp
install -d -o 1000 -g 1000 image/home/node
for program in "$(node -p process.execPath)" /usr/bin/{bash,install,mkfifo}; do
  cp "$program" image/usr/local/bin
  ldd "$program" | grep -o '/[^ ]*' | xargs cp --dereference --parents -t image
done
# The bundler, which the demo and the tests run, needs one more library.
ldd "$1"/node_modules/@rolldown/*/*.node | grep -o '/[^ ]*librt[^ ]*' |
  xargs cp --dereference --parents -t image
cp -rT "$(dirname "$(realpath "$(command -v npm)")")/.." image/usr/local/lib/npm
for name in npm npx; do ln -s "../lib/npm/bin/$name-cli.js" "image/usr/local/bin/$name"; done
cp debian/bin/busybox image/bin
for path in bin/sh bin/sleep usr/bin/env; do ln -s /bin/busybox "image/$path"; done
printf '%s\n' root:x:0:0::/root:/bin/sh node:x:1000:1000::/home/node:/bin/sh > image/etc/passwd
printf '%s\n' root:x:0: node:x:1000: > image/etc/group

# A project as the manual describes it. The Dockerfile's `npm ci` reads the image's cache.
mkdir project
cd project
npm pack --silent --ignore-scripts "$1" > /dev/null
npm init --yes > /dev/null
npm install --silent --omit-lockfile-registry-resolved=false --cache ../image/root/.npm ./*.tgz
cp node_modules/lockmesh/examples/deploy/{Dockerfile,compose.yaml,kubernetes{,-voter-pods}.yaml} .
cp node_modules/lockmesh/examples/deploy/{server,voter}.mjs .
rm -r node_modules
