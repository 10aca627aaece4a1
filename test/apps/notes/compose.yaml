name: notes

services:
  web:
    build: app
    environment:
      DATABASE_URL: postgresql://postgres:db-password@db/postgres
      SECRET_KEY: signs-the-session-cookie
      ADMIN_PASSWORD: correct horse
    depends_on:
      db:
        condition: service_healthy
    healthcheck:
      test: [CMD, python3, -c, "import urllib.request as u; u.urlopen('http://localhost:8000/health')"]
      interval: 2s
      timeout: 10s
      start_period: 60s
    labels:
      tutti.sites: notes.${DOMAIN}
    deploy:
      placement:
        constraints: [node.labels.tier == web]

  db:
    image: tutti-test/postgresql
    environment:
      POSTGRES_PASSWORD: db-password
    volumes:
      - data:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, --host, localhost]
      interval: 2s
      timeout: 10s
      start_period: 60s
    deploy:
      placement:
        constraints: [node.labels.tier == data]

volumes:
  data:
