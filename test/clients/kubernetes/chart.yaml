# A typical chart as rendered by Helm. The last kind requires an operator.
---
# Source: shop/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
  labels: { helm.sh/chart: shop-0.1.0, app.kubernetes.io/name: shop, app.kubernetes.io/instance: shop, app.kubernetes.io/managed-by: Helm }
automountServiceAccountToken: true
---
# Source: shop/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: shop
  labels: { app.kubernetes.io/name: shop, app.kubernetes.io/instance: shop }
spec:
  type: ClusterIP
  ports:
    - port: 80
      targetPort: http
      protocol: TCP
      name: http
  selector: { app.kubernetes.io/name: shop, app.kubernetes.io/instance: shop }
---
# Source: shop/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
  labels: { app.kubernetes.io/name: shop, app.kubernetes.io/instance: shop }
spec:
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: shop, app.kubernetes.io/instance: shop }
  template:
    metadata:
      labels: { app.kubernetes.io/name: shop, app.kubernetes.io/instance: shop }
    spec:
      serviceAccountName: shop
      securityContext: {}
      containers:
        - name: shop
          securityContext: {}
          image: "busybox:latest"
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, "8080"]
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          livenessProbe: { tcpSocket: { port: http } }
          resources: {}
---
# Source: shop/templates/hpa.yaml
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: shop }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: shop }
  minReplicas: 1
  maxReplicas: 5
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 80 } }
---
# Source: shop/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: shop, port: { number: 80 } } } }] }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: shop }
