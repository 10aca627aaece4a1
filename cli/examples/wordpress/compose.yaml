name: wordpress

services:
  web:
    image: wordpress:6
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD_FILE: /run/secrets/db-password
    secrets: [db-password]
    volumes:
      - html:/var/www/html
    depends_on:
      db:
        condition: service_healthy
    labels:
      tutti.sites: ${SITE:?set it to the hostname of the site}
    restart: always

  db:
    image: mariadb:11.4
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD_FILE: /run/secrets/db-password
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
    secrets: [db-password]
    volumes:
      - data:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 3s
      timeout: 10s
      start_period: 2m
    restart: always

secrets:
  db-password:
    external: true

volumes:
  data:
    x-tutti:
      backup: daily
  html:
    x-tutti:
      backup: daily
