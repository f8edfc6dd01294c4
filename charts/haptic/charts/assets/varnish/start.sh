# Starts one cache shard. Reads LISTEN, ORIGIN_HOST, ORIGIN_PORT, MALLOC, HAPTIC_CACHE_TOKEN and optionally VMOD_PATH,
# and writes to the current folder.
set -eu
: "${HAPTIC_CACHE_TOKEN:?is empty. Put a random value into the key token of the cache Secret}"

# Each miss takes two sockets, and containerd 2 sets a soft limit of 1,024 open files.
[ "$(ulimit -Sn)" -ge 131072 ] || ulimit -Sn 131072 2>/dev/null || ulimit -Sn "$(ulimit -Hn)"

# Varnish exits if the name does not resolve, and Kubernetes would delay each restart further.
case $ORIGIN_HOST in *.svc)
  while command -v getent >/dev/null && ! getent hosts "$ORIGIN_HOST" >/dev/null; do
    echo "Waiting for $ORIGIN_HOST to resolve"
    sleep 1
  done
esac

cat > main.vcl <<END
vcl 4.1;
backend origin { .host = "$ORIGIN_HOST"; .port = "$ORIGIN_PORT"; }
import std;
include "$(dirname "$0")/storing.vcl";
include "$(dirname "$0")/cache.vcl";
END

# Before 7.3, Varnish buffers all of a response that it does not store, so that buffer cannot have a limit.
if varnishd -x parameter | grep -q '^transit_buffer'; then
  set -- -p transit_buffer=64k -s Transient=malloc,128m "$@"
fi

if [ -n "${VMOD_PATH:-}" ]; then
  set -- -p "vmod_path=$VMOD_PATH" "$@"
fi

# The header limits cover HAProxy's defaults. The log leaves out headers, because they carry credentials.
# Idle connections to the origin port would delay the drain of an HAProxy pod.
# Any number of small entries may make room for a large one. The route's backend has the timeouts for its pods.
exec varnishd -F -j none -T none -n "$PWD/state" -f "$PWD/main.vcl" -a "$LISTEN" -s "entries=malloc,$MALLOC" \
  -p default_ttl=0 -p default_grace=0 -p shortlived=0 -p http_gzip_support=off -p nuke_limit=1000000 \
  -p http_max_hdr=300 -p http_req_hdr_len=32k -p http_resp_hdr_len=32k -p http_resp_size=48k \
  -p workspace_client=192k -p workspace_backend=192k \
  -p connect_timeout=1 -p first_byte_timeout=300 -p between_bytes_timeout=300 \
  -p send_timeout=86400 -p timeout_idle=75 -p backend_idle_timeout=2 \
  -p vsl_space=8m -p vsl_mask=-ReqHeader,-ReqUnset,-BereqHeader,-BereqUnset "$@"
