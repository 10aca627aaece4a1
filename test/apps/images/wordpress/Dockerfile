FROM tutti-test/wordpress-root
COPY site.conf /etc/apache2/sites-available/000-default.conf
EXPOSE 80
HEALTHCHECK --interval=2s --timeout=10s --start-period=120s CMD ["curl", "-fsS", "-o", "/dev/null", "http://localhost/readme.html"]
# apache2ctl would not pass signals on.
CMD . /etc/apache2/envvars && mkdir -p "$APACHE_RUN_DIR" && exec apache2 -D FOREGROUND
