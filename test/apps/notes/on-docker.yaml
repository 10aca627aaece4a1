# Traefik does not read Tutti's labels, so the reference run adds its own.
services:
  web:
    labels:
      traefik.enable: "true"
      traefik.http.routers.notes.rule: Host(`notes.${DOMAIN}`)
      traefik.http.routers.notes.entrypoints: websecure
      traefik.http.routers.notes.tls.certresolver: letsencrypt
