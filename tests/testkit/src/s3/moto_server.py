"""Runs moto's server one request at a time.

moto serves each request on its own thread and has no locks, so a check followed by a write, as in a conditional
PutObject or in PutParameter without Overwrite, can succeed twice. AWS executes these atomically.
"""

import io
import threading

from moto import server
from werkzeug.wsgi import get_input_stream

lock = threading.Lock()


class Serialized(server.DomainDispatcherApplication):
    def __call__(self, environ, start_response):
        # Read the body first, so that a stalled client does not block the others.
        environ["wsgi.input"] = io.BytesIO(get_input_stream(environ).read())
        with lock:
            return super().__call__(environ, start_response)


server.DomainDispatcherApplication = Serialized
server.main()
