# For a small cluster without a load balancer, such as kind, k3d or minikube. See docs/guides/local-cluster.md.
controller:
  replicas: 1
haproxy:
  replicas: 1
  service:
    # A LoadBalancer would never get an address. The Services of Gateways inherit this type.
    type: ClusterIP
