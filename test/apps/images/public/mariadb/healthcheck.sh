#!/bin/sh
# Stands in for the script of this name in the public image. TCP is closed while the database is initialised.
exec mariadb --host 127.0.0.1 --user "$MARIADB_USER" --password="$(cat "$MARIADB_PASSWORD_FILE")" --execute 'SELECT 1'
