dataplane:
  port: 5555
  minDeploymentInterval: 2s
  driftPreventionInterval: 60s
