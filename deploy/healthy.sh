#!/bin/sh
# HEALTHCHECK of the image. It tries the default port of each program. Pass other ports as arguments.
# The programs answer this path without a login, and also outside of their route prefix.
ask() {
  # The certificate contains the name that clients use, not this address.
  answer=$(LC_ALL=C wget --no-config --no-proxy --no-hsts --no-check-certificate --tries=1 --timeout=2 \
    --content-on-error --output-document=- "$1://127.0.0.1:$port/-/ready?state=1" 2>&1)
}

[ $# -gt 0 ] || set -- 9093 9096 9099 3000 9080
for port; do
  ask http && exit
  case $answer in *'HTTP request to an HTTPS server'*)
    ask https && exit
    # If the server refuses us because we have no client certificate, it is running. We cannot find out more.
    case $answer in *' ERROR '* | *'timed out'*) ;; *connected.*) exit 0 ;; esac
  esac
  echo "$answer" >&2
done
exit 1
