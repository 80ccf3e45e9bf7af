# Three nodes on one machine, with TLS and login. docs/how-to/install.md has the commands.
name: muster

x-muster: &muster
  image: muster:0.4.0
  pull_policy: never
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *muster
  depends_on:
    certs: {condition: service_completed_successfully}
  restart: unless-stopped
  stop_grace_period: 150s
  # Without a limit each node would count on all memory of the machine.
  mem_limit: ${NODE_MEMORY:-2g}
  secrets: [admin-token]

x-options: &options
  MUSTER_HTTP: 0.0.0.0:7070
  MUSTER_PEER: 0.0.0.0:7201
  MUSTER_JOIN: n1:7201,n2:7201,n3:7201
  MUSTER_REPLACE: "true"
  MUSTER_CERTS: /etc/muster/certs
  MUSTER_ADMIN_TOKEN_FILE: /run/secrets/admin-token
  # These are for commands that are run in a node's container.
  MUSTER_URL: https://localhost:7070
  MUSTER_CA: /etc/muster/certs/ca.crt
  MUSTER_TOKEN_FILE: /run/secrets/admin-token

services:
  # Makes the certificates, and renews them at each `docker compose up`.
  certs:
    <<: *muster
    command: [admin, certs, --dir, /etc/muster/certs, --host, "n1,n2,n3"]
    network_mode: none
    volumes: ["certs:/etc/muster/certs"]
  n1:
    <<: *node
    environment: {<<: *options, MUSTER_NAME: n1, MUSTER_ADVERTISE: "n1:7201"}
    ports: ["127.0.0.1:7071:7070"]
    volumes: ["n1:/var/lib/muster", "certs:/etc/muster/certs:ro"]
  n2:
    <<: *node
    environment: {<<: *options, MUSTER_NAME: n2, MUSTER_ADVERTISE: "n2:7201"}
    ports: ["127.0.0.1:7072:7070"]
    volumes: ["n2:/var/lib/muster", "certs:/etc/muster/certs:ro"]
  n3:
    <<: *node
    environment: {<<: *options, MUSTER_NAME: n3, MUSTER_ADVERTISE: "n3:7201"}
    ports: ["127.0.0.1:7073:7070"]
    volumes: ["n3:/var/lib/muster", "certs:/etc/muster/certs:ro"]

secrets:
  admin-token: {environment: MUSTER_TOKEN}

volumes:
  certs:
  n1:
  n2:
  n3:
