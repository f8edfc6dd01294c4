# A subchart only because Helm leaves a subchart's files out of the release Secret, which holds 1 MiB.
apiVersion: v2
name: libraries
description: The template libraries that HAPTIC bundles
version: 1.0.0
