# One Quorumail node. See docs/containers.md.
#
#   docker compose up -d
#   docker compose exec mail quorumail container init postmaster@example.org    # only once
#
# Set QUORUMAIL_IMAGE and MAIL_HOSTNAME in a file named .env beside this one.
name: quorumail

services:
  mail:
    image: ${QUORUMAIL_IMAGE:-localhost/quorumail:latest}
    pull_policy: never # "make release" builds the image
    restart: unless-stopped
    environment:
      QUORUMAIL_NAME: mail
      QUORUMAIL_HOSTNAME: ${MAIL_HOSTNAME:-mail.example.org}
    ports: ["25:25", "143:143", "443:443", "465:465", "587:587", "993:993", "995:995", "4190:4190"]
    volumes:
      - data:/var/lib/quorumail
      - backups:/var/backups/quorumail
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    sysctls:
      net.ipv4.ip_unprivileged_port_start: 0
    stop_grace_period: 150s # the node drains on SIGTERM
    healthcheck: # "podman load" drops the image's own
      test: [CMD, quorumail, container, health]
      interval: 10s
      start_period: 5m

volumes:
  data:
  backups:
