# Three members for development, without TLS. `make images` builds the image.
x-member: &member
  image: ${RAFT_IMAGE:-localhost/raft-datastore}:${RAFT_VERSION:-dev}
  restart: unless-stopped
  mem_limit: 512m
  # A new volume belongs to root.
  user: "0"
  cap_drop: [ALL]
  environment:
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: a=http://a:2380,b=http://b:2380,c=http://c:2380
    ETCD_AUTO_COMPACTION_RETENTION: 1h

services:
  a:
    <<: *member
    command: --name=a --data-dir=/var/lib/raft/data --advertise-client-urls=http://a:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["a:/var/lib/raft"]
  b:
    <<: *member
    command: --name=b --data-dir=/var/lib/raft/data --advertise-client-urls=http://b:2379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["b:/var/lib/raft"]
  c:
    <<: *member
    command: --name=c --data-dir=/var/lib/raft/data --advertise-client-urls=http://c:2379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["c:/var/lib/raft"]

volumes: {a: {}, b: {}, c: {}}
