name: static-site
count: 3
pod:
  containers:
    - image: nginx:1.28
      ports: [80]
      # The files of the config `static-site`. A change of the config starts a rolling update.
      mounts:
        - { path: /usr/share/nginx/html, config: static-site }
      health: { http: / }
      resources: { cpu: 0.05, memory: 128M }
# Port 8081 of every node balances over the healthy pods.
service:
  ports: ["8081:80"]
# For HTTPS, point a hostname at the nodes and name it here:
# sites: [www.example.com]
update:
  order: start-first
  minReady: 1s
