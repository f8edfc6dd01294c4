# Sends requests to a web application firewall (WAF), which is an agent that speaks HAProxy's protocol SPOP.
# See docs/guides/spoa.md.
templatingSettings:
  extraContext:
    spoaHub:
      address: 127.0.0.1:9000
      # For connecting to the agent and getting its verdict.
      timeout: 500ms
      # Whether requests pass while the agent fails.
      failOpen: false
      inspectBody: true
      # For a body that does not fit the buffer or the frame: truncate sends its start, reject answers 413.
      largeBodies: truncate
      # The largest SPOP frame that the agent accepts.
      maxFrameSize: 16380
      # The names that routes may select. Each may override failOpen, inspectBody and largeBodies.
      policies: {default: {}}
      # For annotations that name no policy.
      defaultPolicy: default
      # Policies by "*", KIND, KIND/NAMESPACE or KIND/NAMESPACE/NAME. The longest key wins; "" exempts.
      routes: {}
      # Lets the author of an HAProxyRoutePolicy send rules to the agent with waf.catalogRef.
      allowCatalogs: false
      # The agent's own files, deployed as general/spoa-hub-NAME.
      files: {}
      # The agent's interface. These are the names that Coraza SPOA uses.
      message: coraza-req
      args: >-
        app=var(txn.waf_policy) src-ip=src src-port=src_port dst-ip=dst dst-port=dst_port method=method path=path
        query=query version=req.ver headers=req.hdrs body=req.body,bytes(0,txn.waf_body_limit)
      extraArgs: ""
      denyIf: "{ var(txn.spoa.action) -m str deny drop redirect }"
    settingRules:
      spoaHub.policies: {open: true}
      spoaHub.policies.*: {fields: {failOpen: false, inspectBody: true, largeBodies: truncate}}
