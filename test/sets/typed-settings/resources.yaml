apiVersion: example.org/v1
kind: Tuning
metadata: {name: all}
spec:
  values:
    constructor: hostile
    a: héllo
    b: true
    c: 255
    d: 2.5
    e: [1, two, true]
    f: {z: 1, "y": 2}
    g: null
