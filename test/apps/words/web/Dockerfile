FROM words-app
COPY gunicorn.conf.py .
EXPOSE 8000
HEALTHCHECK --interval=2s --timeout=10s --start-period=120s \
  CMD python3 -c "import urllib.request as u; u.urlopen('http://localhost:8000/health')"
CMD ["gunicorn", "django.core.wsgi:get_wsgi_application()"]
