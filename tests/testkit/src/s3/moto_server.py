"""Runs moto's server one request at a time.

moto serves each request on its own thread and has no locks, so a check followed by a write, as in a conditional
PutObject or in PutParameter without Overwrite, can succeed twice. AWS executes these atomically.
"""

import io
import threading

from moto import server
from werkzeug.wsgi import get_input_stream

lock = threading.Lock()


def copy_checksum_to_header(environ: dict[str, object], trailer: str, body: bytes) -> None:
    """Without the header, moto takes the first text in the body that resembles a checksum, such as one in our binaries."""
    _, found, value = body.rpartition(f"\r\n{trailer}:".encode())
    if found:
        environ["HTTP_" + trailer.upper().replace("-", "_")] = value.split(b"\r\n")[0].decode()


class Serialized(server.DomainDispatcherApplication):
    def __call__(self, environ, start_response):
        # Read the body first, so that a stalled client does not block the others.
        body = get_input_stream(environ).read()
        environ["wsgi.input"] = io.BytesIO(body)
        if trailer := environ.get("HTTP_X_AMZ_TRAILER"):
            copy_checksum_to_header(environ, trailer, body)
        with lock:
            return super().__call__(environ, start_response)


server.DomainDispatcherApplication = Serialized
server.main()
