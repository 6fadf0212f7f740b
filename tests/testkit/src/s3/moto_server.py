"""Runs moto's server one request at a time.

moto serves each request on its own thread and has no locks, so a check followed by a write, as in a conditional
PutObject or in PutParameter without Overwrite, can succeed twice. AWS executes these atomically.
"""

import io
import threading

from moto import server
from moto.core.utils import unix_time_millis
from moto.s3.exceptions import InvalidBucketState
from moto.s3.models import S3Backend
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


list_object_versions = S3Backend.list_object_versions


def list_versions_after_key(backend, bucket, key_marker=None, version_id_marker=None, **options):
    """Given only a key marker, moto skips the first version at or after it. S3 skips exactly the keys up to the marker."""
    if key_marker and not version_id_marker:
        skipped = [(key, versions) for key, versions in backend.get_bucket(bucket).keys.iterlists() if key <= key_marker]
        key_marker, versions = max(skipped, default=(None, []), key=lambda entry: entry[0])
        newest_first = sorted(versions, key=lambda version: -unix_time_millis(version.last_modified))
        version_id_marker = newest_first[-1].version_id if versions else None
    return list_object_versions(backend, bucket, key_marker=key_marker, version_id_marker=version_id_marker, **options)


def put_object_lock_configuration(backend, bucket_name, lock_enabled, mode=None, days=None, years=None):
    """Unlike moto, S3 also turns on Object Lock in a versioned bucket that has objects."""
    bucket = backend.get_bucket(bucket_name)
    if not bucket.is_versioned:
        raise InvalidBucketState("Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration")
    bucket.object_lock_enabled = bucket.object_lock_enabled or lock_enabled
    bucket.default_lock_mode, bucket.default_lock_days, bucket.default_lock_years = mode, days, years


S3Backend.list_object_versions = list_versions_after_key
S3Backend.put_object_lock_configuration = put_object_lock_configuration
server.DomainDispatcherApplication = Serialized
server.main()
