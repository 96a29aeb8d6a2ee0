#!/usr/bin/env bash
# Installs what the benchmark compares lockmesh with: Redis from Debian's packages, and the clients
# from npm into bench/packages. Starts no server: the benchmark does, and ends it.
set -euo pipefail
cd "$(dirname "$0")/packages"

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

# A Redis that is installed already is left as it is, and so is its service.
if ! dpkg --status redis-server 2>/dev/null | grep -q '^Status: .* installed$'; then
  # While this file exists, packages that are installed start nothing.
  policy=/usr/sbin/policy-rc.d
  if [ ! -e "$policy" ]; then
    trap 'as_root rm -f "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' | as_root tee "$policy" >/dev/null
    as_root chmod +x "$policy"
  fi
  as_root apt-get update
  as_root env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y --no-install-recommends redis-server
  # Nor does Redis start with the machine: the benchmark needs only the program.
  if [ -d /run/systemd/system ]; then as_root systemctl disable --now redis-server || true; fi
fi

npm ci --no-audit --no-fund
