# Starts Valkey ($1 is "server") or Sentinel. Nothing is stored, so each start asks the Sentinels for the primary.
# If none answers, the first of PEERS is the primary.
set -eu
export REDISCLI_AUTH="$PASSWORD"
primary=${PEERS%% *}
for peer in $PEERS; do
  found=$(timeout 2 valkey-cli -e -h "$peer" -p "$SENTINEL_PORT" sentinel get-master-addr-by-name haptic 2>/dev/null) || continue
  primary=$(echo "$found" | head -n 1)
  break
done

quoted=\"$(printf %s "$PASSWORD" | sed 's/[\\"]/\\&/g')\"
umask 077
printf 'requirepass %s\n' "$quoted" >"$1.conf"
if [ "$1" = server ]; then
  cat >>server.conf <<END
port $PORT
primaryauth $quoted
replica-announce-ip $HOST
maxmemory $MAX_MEMORY
maxmemory-policy noeviction
save ""
repl-diskless-sync-delay 0
END
  [ "$primary" = "$HOST" ] || echo "replicaof $primary $PORT" >>server.conf
  exec valkey-server server.conf ${BIND:+--bind "$BIND"}
fi

# Sentinel exits if it cannot resolve the primary.
until getent ahosts "$primary" >/dev/null; do sleep 1; done
# With a stable id, the others do not count a restarted Sentinel twice.
cat >>sentinel.conf <<END
port $SENTINEL_PORT
sentinel myid $(echo "$HOST" | sha1sum | cut -c 1-40)
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $HOST
sentinel monitor haptic $primary $PORT $QUORUM
sentinel auth-pass haptic $quoted
sentinel down-after-milliseconds haptic 3000
sentinel failover-timeout haptic 10000
END
exec valkey-server sentinel.conf --sentinel ${BIND:+--bind "$BIND"}
