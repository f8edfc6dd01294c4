"""
An Envoy authorization service on loopback. Takes a PEM key and certificate, and prints its plain and its TLS port.
X-Answer holds the CheckResponse as JSON, and X-Fault selects a failure. Without them, it denies the request with the
CheckRequest as the body.
"""
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc
from envoy.service.auth.v3.external_auth_pb2 import CheckRequest, CheckResponse
from google.protobuf import json_format


def check(request, context):
    http = request.attributes.request.http
    fault = http.headers.get("x-fault")
    if fault == "abort":
        context.abort(grpc.StatusCode.UNAVAILABLE, "down")
    if fault == "truncated":
        yield b"\x1a\x05\x12"
    elif fault != "silent":
        yield answer(request, http, context).SerializeToString()
    if fault == "late":
        context.abort(grpc.StatusCode.INTERNAL, "failed after the message")
    if fault == "twice":
        yield b""


def answer(request, http, context):
    if "x-answer" in http.headers and "forbidden" not in http.body:
        return json_format.Parse(http.headers["x-answer"], CheckResponse())
    seen = {**json_format.MessageToDict(request.attributes), "peer": context.peer()}
    return CheckResponse(status={"code": 7}, denied_response={"body": json.dumps(seen)})


# A streaming handler looks the same on the wire, and can also send no message or two.
handler = grpc.unary_stream_rpc_method_handler(check, CheckRequest.FromString)
service = grpc.method_handlers_generic_handler("envoy.service.auth.v3.Authorization", {"Check": handler})
server = grpc.server(ThreadPoolExecutor(8), [service])
credentials = grpc.ssl_server_credentials([(sys.argv[1].encode(), sys.argv[2].encode())])
ports = [server.add_insecure_port("127.0.0.1:0"), server.add_secure_port("127.0.0.1:0", credentials)]
server.start()
print(json.dumps(ports), flush=True)
sys.stdin.read()
os._exit(0)
