x-django: &django
  environment:
    SECRET_KEY: signs-the-session-cookie
    SITE_HOST: words.${DOMAIN}
    DB_PASSWORD: db-password
  # Beside the database, which is also where their images are built.
  deploy: &on-data-tier
    placement:
      constraints: [node.labels.tier == data]

services:
  # Its Dockerfile begins with the image of `migrate`.
  web:
    <<: *django
    build: web
    networks: [front, back]
    depends_on:
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_started
    labels:
      - traefik.enable=true
      - traefik.http.routers.words.rule=Host(`words.${DOMAIN}`)
      - traefik.http.routers.words.entrypoints=websecure
      - traefik.http.routers.words.tls.certresolver=letsencrypt

  static:
    image: tutti-test/python
    command: [nginx, -g, daemon off;]
    networks: [front]
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
      - ./static:/srv/static:ro
    labels:
      - traefik.enable=true
      - traefik.http.routers.words-static.rule=Host(`words.${DOMAIN}`) && PathPrefix(`/static/`)
      - traefik.http.routers.words-static.entrypoints=websecure
      - traefik.http.routers.words-static.tls.certresolver=letsencrypt
      - traefik.http.services.words-static.loadbalancer.server.port=80
    deploy: &on-web-tier
      placement:
        constraints: [node.labels.tier == web]

  migrate:
    <<: *django
    build: app
    image: words-app
    command: ./manage.py migrate --noinput
    networks: [back]
    depends_on:
      db:
        condition: service_healthy

  worker:
    <<: *django
    image: words-app
    command: ./manage.py rqworker
    networks: [back]
    depends_on:
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_started

  redis:
    image: tutti-test/python
    command: redis-server --protected-mode no --save ""
    networks: [back]
    deploy: *on-web-tier

  db:
    image: tutti-test/postgresql
    environment:
      POSTGRES_PASSWORD: db-password
    networks: [back]
    volumes:
      - data:/var/lib/postgresql/data
    deploy: *on-data-tier

networks:
  front:
  back:

volumes:
  data:
