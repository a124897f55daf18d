"""archives.py - builds image archives member by member, so that tests can give
them any form and any fault."""
import gzip
import hashlib
import io
import json
import os
import tarfile

ARCH = "arm64" if os.uname().machine == "aarch64" else "amd64"
BUSYBOX = open("/bin/busybox", "rb").read()
LINKS = ("sh", "cat", "sleep", "ls", "stat", "id", "echo", "touch", "rm",
         "seq", "test", "getfattr", "printf", "true", "false", "kill")


def sha(data):
    return hashlib.sha256(data).hexdigest()


def member(name, data=b"", **fields):
    m = tarfile.TarInfo(name)
    m.size = len(data)
    for key, value in fields.items():
        setattr(m, key, value)
    return m, data


def folder(name, mode=0o755, **fields):
    return member(name, type=tarfile.DIRTYPE, mode=mode, **fields)


def link(name, to, hard=False):
    return member(name, type=tarfile.LNKTYPE if hard else tarfile.SYMTYPE,
                  linkname=to, mode=0o777)


def tar(members, kind=tarfile.PAX_FORMAT):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=kind) as t:
        for m, data in members:
            t.addfile(m, io.BytesIO(data))
    return out.getvalue()


def shell():
    """Returns a layer with busybox and links for its commands."""
    return tar([folder("bin"), folder("tmp", 0o1777), folder("etc"),
                member("bin/busybox", BUSYBOX, mode=0o755),
                *(link("bin/" + n, "busybox") for n in LINKS)])


def config(layers, platform=(ARCH, "linux"), created=None, **fields):
    """fields are members of the image's configuration (Cmd, Env ...)."""
    return json.dumps({
        **({"created": created} if created else {}),
        "architecture": platform[0], "os": platform[1],
        "config": {"Cmd": ["sh"], "Env": ["PATH=/bin"], **fields},
        "rootfs": {"type": "layers",
                   "diff_ids": ["sha256:" + sha(l) for l in layers]},
        "history": []}).encode()


def old_save(images, symlinks=False, created=None):
    """Returns an archive as docker save wrote it before version 25:
    NAME/layer.tar, manifest.json, repositories. images is [(tags, layers)].
    With symlinks, repeated layers are links."""
    members, manifest, seen, repositories = [], [], {}, {}
    for i, (tags, layers) in enumerate(images):
        conf = config(layers, created=created)
        paths = []
        for j, layer in enumerate(layers):
            where = sha(layer + bytes([i, j]))
            path = where + "/layer.tar"
            members += [folder(where), member(where + "/VERSION", b"1.0"),
                        member(where + "/json", b"{}")]
            if symlinks and sha(layer) in seen:
                members.append(link(path, "../" + seen[sha(layer)]))
            else:
                members.append(member(path, layer))
            seen.setdefault(sha(layer), path)
            paths.append(path)
        members.append(member(sha(conf) + ".json", conf))
        manifest.append({"Config": sha(conf) + ".json", "RepoTags": tags,
                         "Layers": paths})
        for tag in tags or []:
            name, _, version = tag.rpartition(":")
            repositories.setdefault(name, {})[version] = paths[-1][:64]
    members.append(member("manifest.json", json.dumps(manifest).encode()))
    members.append(member("repositories", json.dumps(repositories).encode()))
    return tar(members)


class Layout:
    """An OCI layout under construction."""

    def __init__(self):
        self.blobs = {}

    def blob(self, data, kind, **fields):
        self.blobs[sha(data)] = data
        return {"mediaType": kind, "digest": "sha256:" + sha(data),
                "size": len(data), **fields}

    def image(self, layers, platform=("amd64", "linux"), zipped=False, **conf):
        oci = "application/vnd.oci.image."
        c = self.blob(config(layers, platform, **conf), oci + "config.v1+json")
        pack = (lambda d: gzip.compress(d, 1)) if zipped else bytes
        manifest = {
            "schemaVersion": 2, "mediaType": oci + "manifest.v1+json",
            "config": c, "layers": [self.blob(
                pack(l), oci + "layer.v1.tar" + ("+gzip" if zipped else ""))
                for l in layers]}
        return self.blob(json.dumps(manifest).encode(),
                         oci + "manifest.v1+json", platform={
                             "architecture": platform[0], "os": platform[1]})

    def index(self, manifests, **fields):
        return self.blob(self.index_text(manifests),
                         "application/vnd.oci.image.index.v1+json", **fields)

    @staticmethod
    def index_text(manifests):
        return json.dumps({
            "schemaVersion": 2, "manifests": manifests,
            "mediaType": "application/vnd.oci.image.index.v1+json"}).encode()

    def members(self, manifests):
        return [member("oci-layout", b'{"imageLayoutVersion":"1.0.0"}'),
                member("index.json", self.index_text(manifests)),
                folder("blobs"), folder("blobs/sha256"),
                *(member("blobs/sha256/" + d, b)
                  for d, b in self.blobs.items())]

    def tar(self, manifests):
        return tar(self.members(manifests))


def named(descriptor, name):
    return {**descriptor, "annotations": {
        "io.containerd.image.name": "docker.io/library/" + name,
        "org.opencontainers.image.ref.name": name.rpartition(":")[2]}}


def new_save(tags, layers, shuffled=False):
    """Returns an archive as docker save writes it since version 25: an OCI
    layout that also has a manifest.json, and a configuration for each layer
    that nothing refers to. Early versions shuffled the layers of the layout's
    manifest, but not those of manifest.json."""
    l = Layout()
    conf = config(layers)
    kind = "application/vnd.oci.image.layer.v1.tar"
    sources = {"sha256:" + sha(x): l.blob(x, kind) for x in layers}
    for x in layers:
        l.blob(json.dumps({"id": sha(x), "os": "linux"}).encode(), "")
    parts = {"schemaVersion": 2,
             "mediaType": "application/vnd.oci.image.manifest.v1+json",
             "config": l.blob(conf, "application/vnd.oci.image.config.v1+json"),
             "layers": list(sources.values())[::-1 if shuffled else 1]}
    m = l.blob(json.dumps(parts).encode(), parts["mediaType"])
    manifest = [{"Config": "blobs/sha256/" + sha(conf), "RepoTags": tags,
                 "Layers": ["blobs/sha256/" + sha(x) for x in layers],
                 "LayerSources": sources}]
    names = {}
    for tag in tags:
        name, _, version = tag.rpartition(":")
        names.setdefault(name, {})[version] = sha(layers[-1])
    return tar([*l.members([named(m, t) for t in tags]),
                member("manifest.json", json.dumps(manifest).encode()),
                member("repositories", json.dumps(names).encode())])


def bomb(size):
    """Returns a gzip-compressed layer with one file of size zero bytes."""
    out = io.BytesIO()
    head = member("zeros")[0]
    head.size = size
    with gzip.GzipFile(fileobj=out, mode="wb", compresslevel=9) as z:
        z.write(head.tobuf(tarfile.PAX_FORMAT))
        for _ in range(size >> 20):
            z.write(bytes(1 << 20))
        z.write(bytes(1024))
    return out.getvalue()


def write(path, data):
    with open(path, "wb") as f:
        f.write(data)
    return path


def leftovers(root):
    where = os.path.join(root, "images", "tmp")
    return os.listdir(where) if os.path.isdir(where) else []
