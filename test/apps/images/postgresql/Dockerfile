FROM tutti-test/postgresql-root
ENV PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin PGDATA=/var/lib/postgresql/data/15 LANG=C.UTF-8
COPY start-postgresql /usr/local/bin/
EXPOSE 5432
HEALTHCHECK --interval=2s --timeout=10s --start-period=120s CMD ["pg_isready", "--host", "localhost"]
# Fast shutdown. After SIGTERM the server would wait for its clients.
STOPSIGNAL SIGINT
CMD ["/usr/local/bin/start-postgresql"]
