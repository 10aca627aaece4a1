FROM tutti-test/python
WORKDIR /data
VOLUME /data
EXPOSE 6379
CMD ["redis-server"]
