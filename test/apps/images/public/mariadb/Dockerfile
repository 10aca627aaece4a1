FROM tutti-test/mariadb
COPY healthcheck.sh /usr/local/bin/
HEALTHCHECK NONE
CMD MARIADB_PASSWORD=$(cat "$MARIADB_PASSWORD_FILE") exec start-mariadb
