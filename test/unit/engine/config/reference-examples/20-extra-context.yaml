templatingSettings:
  extraContext:
    environment: production
    featureFlags:
      rateLimiting: true
