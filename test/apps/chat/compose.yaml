services:
  server:
    image: tutti-test/python
    command: [python3, -u, /app/chat.py]
    user: nobody
    environment:
      RELEASE: ${RELEASE:-1}
    volumes:
      - ./app:/app:ro
    healthcheck:
      test: [CMD, python3, -c, "import urllib.request as u; u.urlopen('http://localhost:8765/')"]
      interval: 2s
      timeout: 10s
      start_period: 120s
    labels:
      traefik.enable: "true"
      traefik.http.routers.chat.rule: Host(`chat.${DOMAIN}`)
      traefik.http.routers.chat.entrypoints: websecure
      traefik.http.routers.chat.tls.certresolver: letsencrypt
      traefik.http.services.chat.loadbalancer.server.port: "8765"
