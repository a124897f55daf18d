"""client.py - four MinIO servers with eight volumes, behind nginx. The servers find each other
by hostname, and wait for each other at the start. nginx resolves their names only once."""
import hashlib
import hmac
import re
import time

from application import PASSWORD, Application
from node import Gone, wait_for

RECONNECT_S = 15  # MinIO's interval


class Client(Application):
    service, port, published = "nginx", 9000, 9000
    versions = "localhost:5000/minio:2024.12.18", "localhost:5000/minio:2025.01.20"
    setting = "compose.yaml", "MINIO_UPDATE:", "MINIO_PROMETHEUS_AUTH_TYPE: public\n    MINIO_UPDATE:"
    file = "minio1", "/data1/notes", "*/1/xl.meta"

    def signed(self, method, path, body=b"", query=""):
        """Signs the request with version 4 of S3's signature."""
        now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        scope, names = f"{now[:8]}/us-east-1/s3/aws4_request", "host;x-amz-content-sha256;x-amz-date"
        request = "\n".join((method, path, query, f"host:{self.authority()}",
                             f"x-amz-content-sha256:{digest}", f"x-amz-date:{now}", "", names, digest))
        key = f"AWS4{PASSWORD}".encode()
        for part in *scope.split("/"), "\n".join((
                "AWS4-HMAC-SHA256", now, scope, hashlib.sha256(request.encode()).hexdigest())):
            key = hmac.digest(key, part.encode(), "sha256")
        return self.ask(method, f"{path}?{query}", body, {
            "X-Amz-Date": now, "X-Amz-Content-Sha256": digest, "Authorization":
            f"AWS4-HMAC-SHA256 Credential=ann/{scope},SignedHeaders={names},Signature={key.hex()}"})

    def set_up(self, user):
        self.user = user
        wait_for("the bucket is created", lambda: self.signed("PUT", "/notes"))

    def write(self, number):
        """Repeats a write when it is asked to slow down, as S3 clients do. A server that has
        started before its peers passes its health check, but has too few drives to write to
        until it looks for them again."""
        end = time.monotonic() + RECONNECT_S
        while True:
            try:
                return self.signed("PUT", f"/notes/{number}", b"%d" % number)
            except Gone as e:
                if "<Code>SlowDownWrite<" not in str(e) or time.monotonic() > end:
                    raise
            time.sleep(0.5)

    def read(self):
        keys = re.findall(r"<Key>(\d+)", self.signed("GET", "/notes").body.decode())
        return [int(self.signed("GET", "/notes/" + key).body) for key in keys]

    def has_setting(self):
        return self.ask("GET", "/minio/v2/metrics/node", status=(200, 403)).status == 200

    def version(self):
        return self.user.type("swarm compose exec -T minio4 minio --version").replace("-", ".")
