# A guestbook: a front end queries a store, which followers replicate.
apiVersion: v1
kind: ConfigMap
metadata: { name: guestbook }
data:
  title: Guests of the house
  add: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    case "$QUERY_STRING" in
      "$TOKEN&"*) echo "${QUERY_STRING#*&}" >> /data/entries; echo 'thank you' ;;
      *) echo 'wrong token' ;;
    esac
  book: |
    #!/bin/sh
    printf 'Content-Type: text/html\r\n\r\n'
    [ -z "$QUERY_STRING" ] || wget -qO /dev/null "http://store-leader/cgi-bin/add?$TOKEN&${QUERY_STRING#name=}"
    echo "<!doctype html><html lang=en><link rel=icon href=data:><title>$TITLE</title><h1>$TITLE</h1>"
    echo '<form><label>Your name <input name=name required></label> <button>Sign</button></form><ul>'
    wget -qO- http://store-follower.default.svc.cluster.local/entries | sed 's/&/\&amp;/g; s/</\&lt;/g; s/.*/<li>&/'
    echo '</ul>'
---
apiVersion: v1
kind: Secret
metadata: { name: guestbook }
stringData: { token: open-sesame }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: guestbook }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Mi } } }
---
apiVersion: v1
kind: Service
metadata: { name: store-leader }
spec: { selector: { app: store, role: leader }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: store-leader }
spec:
  selector: { matchLabels: { app: store, role: leader } }
  strategy: { type: Recreate }
  template:
    metadata: { labels: { app: store, role: leader } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: store
          image: busybox:latest
          imagePullPolicy: IfNotPresent
          command: [sh, -c, 'touch /data/entries; ln -sf /data/entries /www/entries; exec httpd -f -p 8080 -h /www']
          env:
            - { name: TOKEN, valueFrom: { secretKeyRef: { name: guestbook, key: token } } }
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /entries, port: http }, periodSeconds: 1 }
          volumeMounts:
            - { name: entries, mountPath: /data }
            - { name: scripts, mountPath: /www/cgi-bin }
      volumes:
        - { name: entries, persistentVolumeClaim: { claimName: guestbook } }
        - { name: scripts, configMap: { name: guestbook, defaultMode: 0555, items: [{ key: add, path: add }] } }
---
apiVersion: v1
kind: Service
metadata: { name: store-follower }
spec: { selector: { app: store, role: follower }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: store-follower }
spec:
  replicas: 2
  selector: { matchLabels: { app: store, role: follower } }
  template:
    metadata: { labels: { app: store, role: follower } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: store
          image: busybox:latest
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              mkdir -p /www
              while sleep 1; do wget -qO /tmp/entries http://store-leader/entries && mv /tmp/entries /www/entries; done &
              exec httpd -f -p 80 -h /www
          ports: [{ containerPort: 80 }]
          readinessProbe: { httpGet: { path: /entries, port: 80 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: guestbook }
spec:
  type: NodePort
  selector: { app: guestbook }
  ports: [{ port: 80, nodePort: 30080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: guestbook }
spec:
  replicas: 3
  selector: { matchLabels: { app: guestbook } }
  template:
    metadata: { labels: { app: guestbook } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: busybox:latest
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, '80', -h, /www]
          env:
            - { name: TITLE, valueFrom: { configMapKeyRef: { name: guestbook, key: title } } }
            - { name: TOKEN, valueFrom: { secretKeyRef: { name: guestbook, key: token } } }
          ports: [{ containerPort: 80 }]
          livenessProbe: { tcpSocket: { port: 80 } }
          volumeMounts: [{ name: scripts, mountPath: /www/cgi-bin }]
      volumes:
        - { name: scripts, configMap: { name: guestbook, defaultMode: 0555, items: [{ key: book, path: book }] } }
