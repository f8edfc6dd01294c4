"""Sends one HTTP/3 request, described by a JSON argument, and prints the response as JSON.

With "sessionFrom", it first sends that request, and then offers its TLS session.
With "pauseSeconds", it sends the body or the request's end after that time, unless the response has ended by then.
"""

import asyncio
import contextlib
import dataclasses
import json
import ssl
import sys

from aioquic.asyncio.client import connect
from aioquic.asyncio.protocol import QuicConnectionProtocol
from aioquic.h3.connection import H3Connection
from aioquic.h3.events import HeadersReceived
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.events import ConnectionTerminated


class Client(QuicConnectionProtocol):
    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.http = H3Connection(self._quic)
        self.response = {"headers": {}, "body": ""}
        self.ended = asyncio.Event()

    def quic_event_received(self, event):
        if isinstance(event, ConnectionTerminated):
            self.ended.set()
        for part in self.http.handle_event(event):
            if isinstance(part, HeadersReceived):
                self.response["headers"] = {name.decode(): value.decode() for name, value in part.headers}
            else:
                self.response["body"] += part.data.decode()
            if part.stream_ended:
                self.ended.set()


async def send(request, on_ticket=None):
    configuration = QuicConfiguration(
        alpn_protocols=["h3"],
        server_name=request.get("servername", request["host"]),
        verify_mode=ssl.CERT_NONE,
        idle_timeout=request.get("idleSeconds", 30),
    )
    if "identity" in request:
        configuration.load_cert_chain(request["identity"])
    if "sessionFrom" in request:
        tickets = []
        await send(request["sessionFrom"], tickets.append)
        if tickets:
            configuration.session_ticket = dataclasses.replace(tickets[-1], server_name=configuration.server_name)
    options = {"configuration": configuration, "create_protocol": Client, "session_ticket_handler": on_ticket}
    async with connect(request["address"], request["port"], **options) as client:
        headers = {":method": "GET", ":scheme": "https", ":authority": request["host"], ":path": "/"}
        headers.update(request.get("headers", {}))
        body = request.get("body", "").encode()
        pause = request.get("pauseSeconds")
        fields = [(name.encode(), value.encode()) for name, value in headers.items()]
        client.http.send_headers(0, fields, end_stream=not body and not pause)
        if pause:
            client.transmit()
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(client.ended.wait(), pause)
        if (body or pause) and not client.ended.is_set():
            client.http.send_data(0, body, end_stream=True)
        client.transmit()
        await client.ended.wait()
        return {**client.response, "isResumed": client._quic.tls.session_resumed}


try:
    print(json.dumps(asyncio.run(send(json.loads(sys.argv[1])))))
except ConnectionError:
    print(json.dumps({"headers": {}, "body": ""}))
