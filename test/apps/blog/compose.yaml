services:
  wordpress:
    image: tutti-test/wordpress
    environment:
      WORDPRESS_DB_PASSWORD: db-password
    volumes:
      - ./config.php:/etc/wordpress/config-default.php
      - uploads:/var/lib/wordpress/wp-content/uploads
    depends_on:
      db:
        condition: service_healthy
    labels:
      - traefik.enable=true
      - traefik.http.routers.blog.rule=Host(`blog.${DOMAIN}`)
      - traefik.http.routers.blog.entrypoints=websecure
      - traefik.http.routers.blog.tls.certresolver=letsencrypt
      - traefik.http.routers.blog.middlewares=blog-hsts,blog-staging
      - traefik.http.middlewares.blog-hsts.headers.stsSeconds=31536000
      - traefik.http.middlewares.blog-hsts.headers.stsIncludeSubdomains=true
      # The password is "staging password".
      - traefik.http.middlewares.blog-staging.basicauth.users=guest:$$apr1$$8sFt66rZ$$NoUghmQL.3xQwMk6OnYml.
      - traefik.http.middlewares.blog-staging.basicauth.realm=Staging
    deploy:
      placement:
        constraints: [node.labels.tier == data]

  db:
    image: tutti-test/mariadb
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: db-password
    volumes:
      - data:/var/lib/mysql
    deploy:
      placement:
        constraints: [node.labels.tier == data]

volumes:
  data:
  uploads:
