# The projects in the screenshots: a healthy shop with a completed migration and a schedule, a blog, and a failing worker.
name: shop/db
pod:
  containers:
    - image: postgres:15
      pullPolicy: never
      ports: [5432]
      envFrom: [{ config: db }]
      mounts: [{ path: /var/lib/postgresql/data, volume: db-data }]
      health: { tcp: true, interval: 5s, startPeriod: 2m }
---
name: shop/cache
pod:
  containers:
    - image: redis:7.0
      pullPolicy: never
      command: [redis-server, --dir, /data]
      ports: [6379]
      mounts: [{ path: /data, volume: cache-data }]
      health: { tcp: true, interval: 5s, startPeriod: 1m }
---
name: shop/migrate
kind: batch
pod:
  containers:
    - image: shop-api:2.4.1
      pullPolicy: never
      command: [python3, -c, "print('no migrations to apply')"]
---
name: shop/backup
kind: batch
schedule: 0 3 * * *
pod:
  containers:
    - image: postgres:15
      pullPolicy: never
      command: [pg_dumpall, --host, db]
      envFrom: [{ config: db }]
---
name: shop/api
count: 2
dependsOnSuccess: [migrate]
pod:
  containers:
    - image: shop-api:2.4.1
      pullPolicy: never
      command: [gunicorn, --bind, ":8000", "wsgiref.simple_server:demo_app"]
      ports: [8000]
      health: { http: /, interval: 5s, startPeriod: 1m }
---
name: shop/web
count: 3
sites: [{ host: shop.example.com, https: "off" }]
pod:
  containers:
    - image: shop-web:2.4.1
      pullPolicy: never
      command: [nginx, -c, /config/nginx.conf]
      ports: [80]
      mounts: [{ path: /config, config: nginx }]
      health: { http: /, interval: 5s, startPeriod: 1m }
---
name: blog/web
count: 2
sites: [{ host: blog.example.com, https: "off" }]
pod:
  containers:
    - image: blog-web:1.8.0
      pullPolicy: never
      command: [nginx, -g, daemon off;]
      ports: [80]
      health: { http: /, interval: 5s, startPeriod: 1m }
---
name: reports/queue
pod:
  containers:
    - image: redis:7.0
      pullPolicy: never
      command: [redis-server]
      ports: [6379]
      health: { tcp: true, interval: 5s, startPeriod: 1m }
---
name: reports/worker
restart: { backoff: 20s }
pod:
  containers:
    - image: shop-api:2.4.1
      pullPolicy: never
      command: [python3, -c, "import os; os.environ['SMTP_HOST']"]
