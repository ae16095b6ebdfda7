# Starts Redis and its Sentinel on one machine. Both rewrite their files, so a later boot keeps its role.
set -e
if [ "$(hostname)" != db0 ] && [ ! -e configured ]; then
  echo "replicaof 10.0.0.1 6379" >>redis.conf
  : >configured
fi
# A Sentinel asks the primary for its replicas only every 10 s, so it starts once they are connected.
(sleep 0.5; exec redis-server sentinel.conf --sentinel) &
exec redis-server redis.conf
