name: queue/redis
pod:
  containers:
    - image: redis:7.4
      command: redis-server --appendonly yes --protected-mode no
      ports: [{ container: 6379, internal: true }]
      mounts: ["data:/data"]
      health: { exec: redis-cli ping, interval: 5s, timeout: 10s }
# Redis has no password, so a network policy admits only its clients.
allowFrom: [worker, report]
---
name: queue/worker
dependsOn: [redis]
autoscale: { min: 1, max: 6, cpu: 70% }
pod:
  containers:
    - image: redis:7.4
      command: sh /app/worker.sh
      mounts:
        - { path: /app, config: scripts }
      resources: { cpu: 0.25, memory: 64M }
---
name: queue/report
# An hour after the previous run. For fixed times, write a cron expression: `schedule: 0 3 * * *`.
schedule: { delay: 1h }
activeDeadline: 5m
pod:
  containers:
    - image: redis:7.4
      command: sh /app/report.sh
      mounts:
        - { path: /app, config: scripts }
