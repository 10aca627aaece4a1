FROM tutti-test/wordpress-root
COPY start-mariadb /usr/local/bin/
EXPOSE 3306
# Over TCP, which is closed while the database is initialised.
HEALTHCHECK --interval=2s --timeout=10s --start-period=120s \
  CMD mariadb --host 127.0.0.1 --user "$MARIADB_USER" --password="$MARIADB_PASSWORD" --execute 'SELECT 1'
CMD ["/usr/local/bin/start-mariadb"]
