# HAProxy has checked the request and computed its key. The route's settings arrive in X-Haptic-Cache-Settings, so this
# file never changes with a route. HAProxy bypasses the cache whenever a response lacks X-Haptic-Cache-Origin.
import std;

sub vcl_recv {
  if (!req.http.x-haptic-cache-token || req.http.x-haptic-cache-token != std.getenv("HAPTIC_CACHE_TOKEN")) {
    return (synth(403));
  }
  # The health check.
  if (!req.http.x-haptic-cache-key) {
    return (synth(200));
  }
  if (req.restarts == 0) {
    # Varnish has added an entry to each of these.
    set req.http.x-forwarded-for = regsub(req.http.x-forwarded-for, "(^|, )[^,]*$", "");
    set req.http.via = regsub(req.http.via, "(^|, )[^,]*\(Varnish/[^,]*$", "");
    if (req.http.x-forwarded-for == "") {
      unset req.http.x-forwarded-for;
    }
    if (req.http.via == "") {
      unset req.http.via;
    }
  }
  return (hash);
}

sub vcl_hash {
  hash_data(req.http.x-haptic-cache-key);
  return (lookup);
}

# An entry that is too old to serve during a refresh is fetched again. If that fails, vcl_synth returns to it.
sub vcl_hit {
  set req.grace = std.duration(regsub(req.http.x-haptic-cache-settings, ".*?grace=(\d+).*", "\1s"), 0s);
  if (obj.ttl + req.grace <= 0s && !req.http.x-haptic-cache-fallback) {
    set req.http.x-haptic-cache-fallback = "available";
    return (restart);
  }
  set req.http.x-haptic-cache-result = "HIT";
  if (obj.ttl <= 0s) {
    set req.http.x-haptic-cache-result = "STALE";
  }
  return (deliver);
}

sub vcl_miss {
  set req.http.x-haptic-cache-result = "MISS";
  return (fetch);
}

sub vcl_synth {
  if (req.http.x-haptic-cache-fallback == "available") {
    set req.http.x-haptic-cache-fallback = "used";
    set req.grace = 100y;
    return (restart);
  }
  return (deliver);
}

sub vcl_deliver {
  set resp.http.x-haptic-cache-result = req.http.x-haptic-cache-result;
  unset resp.http.x-varnish;
  set resp.http.via = regsub(resp.http.via, "(^|, )[^,]*\(Varnish/[^,]*$", "");
  if (resp.http.via == "") {
    unset resp.http.via;
  }
  return (deliver);
}

sub vcl_backend_fetch {
  unset bereq.http.x-varnish;
  # An HTTP/2 request can have a body that no header announces, and the key does not cover it.
  unset bereq.body;
  return (fetch);
}

sub vcl_backend_error {
  return (abandon);
}

# The marker lets concurrent requests for this key go to the origin without waiting for one another.
sub do_not_store {
  set beresp.uncacheable = true;
  set beresp.ttl = 30s;
  set beresp.grace = 0s;
  set beresp.keep = 0s;
  return (deliver);
}

sub check_storable {
  std.collect(beresp.http.cache-control);
  std.collect(beresp.http.vary);
  if (beresp.http.x-haptic-cache-private || beresp.http.vary ~ "\*" ||
      beresp.http.cache-control ~ "(?i)private|no-store|no-cache" || beresp.http.surrogate-control ~ "(?i)no-store" ||
      (beresp.http.set-cookie && bereq.http.x-haptic-cache-settings !~ " strip=true ")) {
    call do_not_store;
  }
  # Streams.
  if (beresp.http.content-type ~ "(?i)^(text/event-stream|multipart/x-mixed-replace|application/(x-nd|stream\+)json)" ||
      beresp.http.x-accel-buffering == "no") {
    call do_not_store;
  }
  if (beresp.http.content-type && std.strstr(regsub(bereq.http.x-haptic-cache-settings, ".*? types=", ""),
      " " + std.tolower(regsub(beresp.http.content-type, "\s*;.*", "")) + " ")) {
    call do_not_store;
  }
  if (bereq.http.x-haptic-cache-settings !~ " size=0 " && (!beresp.http.content-length ||
      std.integer(beresp.http.content-length, 0) >
      std.integer(regsub(bereq.http.x-haptic-cache-settings, ".*? size=(\d+).*", "\1"), 0))) {
    call do_not_store;
  }
}

sub set_lifetime {
  if (beresp.status == 404 || beresp.status == 410) {
    set beresp.ttl = std.duration(regsub(bereq.http.x-haptic-cache-settings, ".*?negative=(\d+).*", "\1s"), 0s);
  } else if (beresp.status != 200) {
    call do_not_store;
  } else if (bereq.http.x-haptic-cache-settings !~ "^ttl=0 ") {
    set beresp.ttl = std.duration(regsub(bereq.http.x-haptic-cache-settings, "^ttl=(\d+).*", "\1s"), 0s);
  }
  if (beresp.ttl <= 0s) {
    call do_not_store;
  }
  set beresp.keep = std.duration(regsub(bereq.http.x-haptic-cache-settings, ".*?keep=(\d+).*", "\1s"), 0s);
  set beresp.grace = std.duration(regsub(bereq.http.x-haptic-cache-settings, ".*?grace=(\d+).*", "\1s"), 0s);
  if (std.duration(regsub(bereq.http.x-haptic-cache-settings, ".*?error=(\d+).*", "\1s"), 0s) > beresp.grace) {
    set beresp.grace = std.duration(regsub(bereq.http.x-haptic-cache-settings, ".*?error=(\d+).*", "\1s"), 0s);
  }
  if (beresp.http.cache-control ~ "(?i)(must|proxy)-revalidate") {
    set beresp.grace = 0s;
  }
}

sub vcl_backend_response {
  # An error must not replace an entry that can still be served.
  if (!beresp.http.x-haptic-cache-origin ||
      (beresp.status >= 500 && (bereq.is_bgfetch || bereq.http.x-haptic-cache-fallback == "available"))) {
    return (abandon);
  }
  call check_storable;
  call set_lifetime;
  unset beresp.http.set-cookie;
  return (deliver);
}
