services:
  web:
    environment:
      BANNER: Staging
      DJANGO_SUPERUSER_PASSWORD: correct horse
