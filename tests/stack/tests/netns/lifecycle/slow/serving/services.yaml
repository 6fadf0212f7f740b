apiVersion: apps/v1
kind: Deployment
metadata: {name: broker}
spec:
  replicas: 3
  selector: {matchLabels: {app: broker}}
  template:
    metadata: {labels: {app: broker}}
    spec:
      containers:
      - name: server
        image: docker.io/library/busybox:1
        command: [/bin/sh, -c, 'echo hello >/index.html; trap exit TERM; httpd -f -h / -p 1883 & wait']
        readinessProbe: {tcpSocket: {port: 1883}, periodSeconds: 2, timeoutSeconds: 5}
        lifecycle: {preStop: {sleep: {seconds: 10}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: broker}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: broker}}
---
apiVersion: v1
kind: Service
metadata:
  name: public
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-scheme: internet-facing
spec:
  type: LoadBalancer
  loadBalancerSourceRanges: [192.0.2.0/24]
  selector: {app: broker}
  ports: [{port: 1883}]
