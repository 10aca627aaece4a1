FROM tutti-test/python
ENV DJANGO_SETTINGS_MODULE=words.settings PYTHONUNBUFFERED=1
WORKDIR /app
COPY . .
USER nobody
