"""0.2.0_images.py DIR - writes the images for 0.2.0_make.sh. No layer contains a
program: /bin/busybox is an empty file, on which containers mount the real one."""
import gzip
import hashlib
import io
import json
import os
import sys
import tarfile

out = sys.argv[1]
OCI = "application/vnd.oci.image."
BUSYBOX = ("bin/busybox", b"", {"mode": 0o755})


def tar(*entries):
    """An entry is a name, a content, and fields of tarfile.TarInfo."""
    b = io.BytesIO()
    with tarfile.open(fileobj=b, mode="w", format=tarfile.PAX_FORMAT) as t:
        for name, data, fields in entries:
            i = tarfile.TarInfo(name)
            i.size, i.mode, i.mtime = len(data), 0o644, 1700000000
            for key, value in fields.items():
                setattr(i, key, value)
            t.addfile(i, io.BytesIO(data))
    return b.getvalue()


def dirs(*names):
    return [(n, b"", {"type": tarfile.DIRTYPE, "mode": 0o755}) for n in names]


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def config(name, layers, cmd):
    return json.dumps({
        "architecture": "amd64", "os": "linux", "created": "2025-01-01T00:00:00Z",
        "config": {"Env": ["PATH=/bin", "IMAGE=" + name], "Cmd": cmd, "Labels": {"name": name}},
        "rootfs": {"type": "layers", "diff_ids": [digest(x) for x in layers]},
        "history": [{"created_by": f"step {i}"} for i in range(len(layers))]}).encode()


def write(name, data):
    os.makedirs(os.path.dirname(f"{out}/{name}"), exist_ok=True)
    with open(f"{out}/{name}", "wb") as f:
        f.write(data)


def archive(file, tags, layers, cmd):
    names = [f"{i}.tar" for i in range(len(layers))]
    manifest = [{"Config": "config.json", "RepoTags": tags, "Layers": names}]
    write(file, tar(("config.json", config(file[:-4], layers, cmd), {}),
                    *[(n, x, {}) for n, x in zip(names, layers)],
                    ("manifest.json", json.dumps(manifest).encode(), {})))


def publish(folder, name, layers, cmd):
    def blob(kind, data):
        write(f"{folder}/{digest(data)}", data)
        return {"mediaType": OCI + kind, "digest": digest(data), "size": len(data)}

    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
        "config": blob("config.v1+json", config(name, layers, cmd)),
        "layers": [blob("layer.v1.tar+gzip", gzip.compress(x, mtime=0)) for x in layers]}).encode()
    blob("", manifest)
    write(f"{folder}/{name}:1", manifest)


def says(text):
    """Returns a layer with the script /says, which prints a line and waits."""
    script = f"#!/bin/busybox sh\necho {text}\nexec /bin/busybox sleep 100000\n"
    return tar(*dirs("bin"), BUSYBOX, ("says", script.encode(), {"mode": 0o755}))


programs = "cat echo env grep hostname httpd id ip ls mkdir nslookup rm sh sleep stat test true wget".split()
base = tar(*dirs("bin", "etc", "tmp", "old", "www"), BUSYBOX,
           *[("bin/" + p, b"", {"type": tarfile.SYMTYPE, "linkname": "busybox"}) for p in programs],
           ("etc/passwd", b"root:x:0:0::/:/bin/sh\nann:x:1001:1002::/tmp:/bin/sh\n", {}),
           ("etc/group", b"root:x:0:\nann:x:1002:\n", {}),
           ("etc/gone", b"deleted above\n", {}), ("old/hidden", b"hidden above\n", {}),
           ("www/index.html", b"from the base layer\n", {}))
top = tar(*dirs("etc", "old", "opt"), ("etc/.wh.gone", b"", {}), ("old/.wh..wh..opq", b"", {}),
          ("old/new", b"new\n", {}),
          ("opt/owned", b"ann's\n", {"uid": 1001, "gid": 1002, "mode": 0o4750,
                                     "pax_headers": {"SCHILY.xattr.user.note": "kept"}}),
          ("opt/hard", b"", {"type": tarfile.LNKTYPE, "linkname": "opt/owned",
                             "uid": 1001, "gid": 1002, "mode": 0o4750}),
          ("opt/Grüße " + "x" * 120, b"long name\n", {}))
httpd = ["httpd", "-f", "-p", "80", "-h", "/www"]
archive("bb.tar", ["localhost/bb:1", "localhost/bb:also"], [base], httpd)
archive("layers.tar", ["localhost/layers:1"], [base, top], httpd)
archive("tiny.tar", ["localhost/tiny:1"], [says("tiny runs")], ["/says"])
archive("nameless.tar", [], [says("nameless runs")], ["/says"])
write("root.tar", says("imported runs"))
publish("public", "pulled", [base, tar(*dirs("www"), ("www/index.html", b"from the registry\n", {}))], httpd)
publish("private", "private", [says("private runs")], ["/says"])
publish("private", "own", [says("own runs")], ["/says"])
