validators:
  - name: spoa-hub
    socketPath: /var/run/haptic-validators/spoa-hub.sock
    files:
      - "general/spoa-hub-config.toml"
    dataFiles:
      - "general/*.conf"
