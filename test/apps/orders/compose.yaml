services:
  api:
    image: tutti-test/python
    command: [sh, -c, ./generate /tmp && exec python3 -u server.py]
    working_dir: /app
    user: nobody
    environment:
      PYTHONPATH: /tmp
    volumes:
      - ./app:/app:ro
    healthcheck:
      test: [CMD, python3, health.py, "api:50051"]
      interval: 2s
      timeout: 10s
      start_period: 120s
    labels:
      - traefik.enable=true
      - traefik.http.routers.orders.rule=Host(`orders.${DOMAIN}`)
      - traefik.http.routers.orders.entrypoints=websecure
      - traefik.http.routers.orders.tls.certresolver=letsencrypt
      - traefik.http.services.orders.loadbalancer.server.scheme=h2c
      - traefik.http.services.orders.loadbalancer.server.port=50051
