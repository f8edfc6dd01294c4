podSelector:
  matchLabels:
    app.kubernetes.io/component: loadbalancer
