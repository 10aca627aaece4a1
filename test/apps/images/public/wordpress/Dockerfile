FROM tutti-test/wordpress
COPY config.php /etc/wordpress/config-default.php
HEALTHCHECK NONE
