FROM tutti-test/python
WORKDIR /app
COPY . .
USER nobody
EXPOSE 8000
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "--threads", "4", "--forwarded-allow-ips", "*", "notes:app"]
