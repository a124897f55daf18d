"""registry.py DIR PORT [USER:PASSWORD] - a registry on 127.0.0.1 for pulls and
pushes. DIR has a file for each blob, named by its digest, and REPOSITORY:TAG
for each manifest."""
import base64
import hashlib
import http.server
import json
import pathlib
import sys
import uuid

FOLDER, PORT = pathlib.Path(sys.argv[1]), int(sys.argv[2])
LOGINS = ["Basic " + base64.b64encode(x.encode()).decode() for x in sys.argv[3:]]


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Registry(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, code, body=b"", **headers):
        self.send_response(code)
        for key, value in dict(headers, Content_Length=len(body)).items():
            self.send_header(key.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def body(self):
        if "chunked" not in self.headers.get("Transfer-Encoding", ""):
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        data = b""
        while size := int(self.rfile.readline(), 16):
            data += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return data

    def receive(self, repository, file, data):
        with open(file, "ab") as f:
            f.write(data)
        data = file.read_bytes()
        if self.command != "PUT":
            return self.answer(
                202, Range=f"0-{max(len(data) - 1, 0)}",
                Location=f"/v2/{repository}/blobs/uploads/{file.name}")
        (FOLDER / digest(data)).write_bytes(data)
        return self.answer(201, Docker_Content_Digest=digest(data))

    def send(self, kind, file):
        if not file.is_file():
            return self.answer(404, b"{}")
        data = file.read_bytes()
        media = json.loads(data)["mediaType"] if kind == "manifests" else \
            "application/octet-stream"
        return self.answer(200, data, Content_Type=media,
                           Docker_Content_Digest=digest(data))

    def do_GET(self):
        data = self.body()
        if LOGINS and self.headers.get("Authorization") not in LOGINS:
            return self.answer(401, b"{}", WWW_Authenticate='Basic realm="test"')
        if self.path == "/v2/":
            return self.answer(200, b"{}")
        _, _, repository, *_, kind, name = self.path.split("?")[0].split("/")
        if kind == "manifests" and ":" not in name:
            name = f"{repository}:{name}"
        if self.command in ("GET", "HEAD"):
            return self.send(kind, FOLDER / name)
        return self.receive(repository, FOLDER / (name or uuid.uuid4().hex), data)

    do_HEAD = do_POST = do_PATCH = do_PUT = do_GET


class Server(http.server.ThreadingHTTPServer):
    def server_bind(self):  # without the look-up of this host's name
        self.socket.bind(self.server_address)


FOLDER.mkdir(exist_ok=True)
Server(("127.0.0.1", PORT), Registry).serve_forever()
