files:
  503.http:
    template: |
      HTTP/1.1 503 Service Unavailable
      Content-Type: text/html

      <html><body><h1>503</h1></body></html>
