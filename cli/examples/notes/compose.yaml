name: notes

services:
  web:
    build: web
    labels:
      tutti.sites: ${SITE:?write SITE=your.host.name into .env}
    secrets: [db-password]
    depends_on: [db]
    deploy:
      replicas: 3
      # All new pods start at once. Each old pod stops when its replacement is healthy.
      update_config: { parallelism: 3, order: start-first, failure_action: rollback }
    healthcheck:
      test: [CMD, python3, health.py]
      interval: 10s
      start_period: 2m
      start_interval: 1s

  db:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    secrets: [db-password]
    volumes:
      - data:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, --host, localhost]
      interval: 10s
      start_period: 2m
      start_interval: 1s

volumes:
  data:
    x-tutti:
      backup: daily

secrets:
  db-password:
    external: true
