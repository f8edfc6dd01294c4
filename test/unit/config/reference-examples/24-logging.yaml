logging:
  level: DEBUG
