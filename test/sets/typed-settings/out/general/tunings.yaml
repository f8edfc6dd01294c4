a: héllo
b: true
c: 255
constructor: hostile
d: 2.5
e:
    - 1
    - two
    - true
f:
    "y": 2
    z: 1
g: null
