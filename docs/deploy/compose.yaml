# Three nodes. README.md has the commands.
name: jubatus

x-node: &node
  image: jubatus
  build: {context: ../.., dockerfile: docs/deploy/Containerfile}
  command: [up, --cluster, "jubatus1,jubatus2,jubatus3", --log_file, "-", --plain, 127.0.0.0/8=none]
  environment:
    JUBATUS_JOIN_SECRET: ${JUBATUS_JOIN_SECRET:?set it to the output of openssl rand -hex 16}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 40s
  healthcheck:
    test: [CMD, jubatus, health]
    interval: 5s
    start_period: 1m

services:
  jubatus1:
    <<: *node
    hostname: jubatus1
    ports: ["127.0.0.1:9197:9197"]
    volumes: ["jubatus1:/data"]
  jubatus2:
    <<: *node
    hostname: jubatus2
    volumes: ["jubatus2:/data"]
  jubatus3:
    <<: *node
    hostname: jubatus3
    volumes: ["jubatus3:/data"]

volumes:
  jubatus1:
  jubatus2:
  jubatus3:
