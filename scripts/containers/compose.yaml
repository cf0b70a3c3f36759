# Three members with TLS, a cluster secret and users. Put this file next to the directories that
# "raftctl init alpha beta gamma" writes; raftd-containers(7) lists the commands.
name: raftd

x-confined: &confined
  image: raftd:0.10.0
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-member: &member
  <<: *confined
  restart: unless-stopped
  # Without this line, podman 4.3 kills a member at once, and a leader cannot hand over.
  stop_grace_period: 20s
  # This group gives the member read access to its directory.
  group_add: ["${OWNER_GID:?write the group of the directories into .env}"]
  environment:
    RAFTD_REJOIN: "1"
    RAFTD_JOIN_TIMEOUT: 10m
    RAFTD_BACKUP_DIR: /var/backups/raftd
    RAFTCTL_CA: /etc/raftd/ca.pem # for the image's health check

services:
  alpha:
    <<: *member
    env_file: alpha/raftd.env
    volumes: ["./alpha:/etc/raftd:ro,z", "alpha:/var/lib/raftd", "alpha-backups:/var/backups/raftd"]
    ports: ["127.0.0.1:4001:4001"]
  beta:
    <<: *member
    env_file: beta/raftd.env
    volumes: ["./beta:/etc/raftd:ro,z", "beta:/var/lib/raftd", "beta-backups:/var/backups/raftd"]
    ports: ["127.0.0.1:4002:4001"]
  gamma:
    <<: *member
    env_file: gamma/raftd.env
    volumes: ["./gamma:/etc/raftd:ro,z", "gamma:/var/lib/raftd", "gamma-backups:/var/backups/raftd"]
    ports: ["127.0.0.1:4003:4001"]

  # The administrator's client: docker compose run --rm raftctl status
  raftctl:
    <<: *confined
    profiles: [tools]
    entrypoint: [raftctl]
    user: "${OWNER_UID:?write the owner of the directories into .env}:${OWNER_GID}"
    working_dir: /admin
    volumes: ["./admin:/admin:z"]
    environment:
      RAFTCTL_SERVERS: alpha,beta,gamma
      RAFTCTL_CA: ca.pem
      RAFTCTL_CERT: cert.pem
    healthcheck: {disable: true}

volumes:
  alpha:
  beta:
  gamma:
  alpha-backups:
  beta-backups:
  gamma-backups:
