# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      haproxy-ingress-begin: util-haproxy-ingress-begin
