#!/bin/sh
# Writes the certificates of the shared-server-tls tests, each after its key. They are stored,
# because this script needs OpenSSL 3, which macOS and Windows lack.
set -eu
cd "$(dirname "$0")"

# The subject is the name without its digits. The other arguments go to openssl.
issue() {
  name=$1 is_authority=$2
  shift 2
  openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
    -days 36500 -subj "/CN=${name%[0-9]}" -keyout "$name.pem" -out "$name.pem" \
    -addext "basicConstraints=CA:$is_authority" "$@"
}

issue mesh TRUE
issue mesh2 TRUE
issue shop TRUE
issue team TRUE -CA mesh.pem
issue unit TRUE -CA team.pem
issue own FALSE -CA mesh.pem -addext subjectAltName=IP:127.0.0.1
issue web FALSE -CA mesh.pem -addext extendedKeyUsage=serverAuth
issue customer FALSE -CA shop.pem
issue of-team FALSE -CA team.pem
issue of-unit FALSE -CA unit.pem
issue of-own FALSE -CA own.pem
issue of-twin FALSE -CA mesh2.pem -addext authorityKeyIdentifier=none
