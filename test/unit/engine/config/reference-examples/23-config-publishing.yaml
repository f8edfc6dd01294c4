controller:
  configPublishing:
    compressionThreshold: 1048576
