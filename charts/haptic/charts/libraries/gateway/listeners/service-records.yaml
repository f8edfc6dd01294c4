# The parts of a Service that this library reads.
templateSnippets:
  util-gateway-service-records:
    template: |
      {%- import "util-object-records" for ObjectMeta -%}
      {%%
        type KubeService record { metadata ObjectMeta; spec ServiceSpec; status any }
        type ServiceSpec record {
          clusterIP, loadBalancerIP string
          clusterIPs []string
          // The spec of a new Service takes these from unchecked settings.
          type, ports, selector, externalIPs, ipFamilies, ipFamilyPolicy any
        }
      %%}
