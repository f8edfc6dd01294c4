"""An SPOP agent for tests. It denies requests that contain a word from the file in argv[1], and prints its port.

The words for a policy of a catalog come from that catalog, in the same folder. It reads only `NAME: {words: [A, B]}`.
An optional argv[2] is the port.
"""
import asyncio
import re
import sys
from pathlib import Path

from haproxyspoa.payloads.ack import AckPayload
from haproxyspoa.spoa_server import SpoaServer

agent = SpoaServer()


def words_of(app):
    words = Path(sys.argv[1])
    if "/" not in app:
        return words.read_text().split()
    catalog, policy = app.split("/")
    text = words.with_name(f"spoa-hub-{catalog}.yaml").read_text()
    return re.findall(r"\w+", re.search(rf"(?m)^{policy}: {{words: (.*)", text)[1])


@agent.handler("coraza-req")
async def inspect(**request):
    if request["path"] == "/hang":
        await asyncio.Event().wait()
    ack = AckPayload().set_txn_var("seen", f"{request['app']} {request['src-ip']} {request['path']}")
    if any(word in str(request) for word in words_of(request["app"])):
        ack.set_txn_var("action", "deny")
    return ack


async def main():
    server = await asyncio.start_server(agent.handle_connection, "127.0.0.1", int(sys.argv[2]) if sys.argv[2:] else 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
