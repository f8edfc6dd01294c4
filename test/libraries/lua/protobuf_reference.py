"""Answers each line "OPERATION HEX" with what Google's Protocol Buffers library reads, as JSON."""
import json
import sys

from google.protobuf.empty_pb2 import Empty
from google.protobuf.message import DecodeError
from google.protobuf.unknown_fields import UnknownFieldSet
from google.rpc.status_pb2 import Status

VARINT, FIXED64, BYTES, GROUP = range(4)


def read_fields(data):
    fields = {}
    for field in UnknownFieldSet(Empty.FromString(data)):
        if field.wire_type == GROUP:
            # proto3 has no groups, so the Lua reader rejects them.
            return None
        if field.wire_type == VARINT:
            value = format(field.data, "x")
        elif field.wire_type == BYTES:
            value = field.data.hex()
        else:
            value = field.data.to_bytes(8 if field.wire_type == FIXED64 else 4, "little").hex()
        fields[field.field_number] = fields.get(field.field_number, "") + f"{field.wire_type}:{value} "
    return fields


def read_status(data):
    status = Status.FromString(data)
    return {"code": status.code, "message": status.message.encode().hex()}


for line in sys.stdin:
    operation, _, text = line.partition(" ")
    try:
        result = {"fields": read_fields, "status": read_status}[operation](bytes.fromhex(text))
    except DecodeError:
        result = None
    print(json.dumps(result), flush=True)
