# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      haproxytech-read-route-acl: util-haproxytech-route-share
      haproxytech-route-acls: util-haproxytech-route-splits
