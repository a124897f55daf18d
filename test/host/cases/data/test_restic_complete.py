"""Once a target is set, the backups have everything that applications need."""
import glob
import json
import os
import shutil
import tarfile

import backups
import mock_registry
import registry
import routes
from cluster import Cluster, run
from data import IMAGE, keeper, load, log, own_folder, says
from node import check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows
from test_compose import write
from test_origins import compose
from test_share import reachable

SHOP = """services:
  web:
    image: {hub}/box:web
    entrypoint: [/bin/busybox, httpd, -f, -h, /www]
    init: true
    restart: always
    environment: {{KEY: "${{KEY}}"}}
    volumes: ["data:/www", "./site.conf:/site.conf:ro"]
    x-routes: [{{host: shop.test, port: 80, tls: 'off'}}]
volumes: {{data: {{}}}}
"""


def publish(hub, tag, archive):
    """Serves the image of an archive, by way of an index."""
    with tarfile.open(archive) as tar:
        listed = json.load(tar.extractfile("manifest.json"))[0]
        config, layer = (tar.extractfile(name).read()
                         for name in (listed["Config"], listed["Layers"][0]))
    oci = "application/vnd.oci.image."
    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": oci + "manifest.v1+json",
        "config": mock_registry.descriptor(config, oci + "config.v1+json"),
        "layers": [mock_registry.descriptor(layer, oci + "layer.v1.tar")]}).encode()
    hub.blobs.update({registry.digest(blob): blob for blob in (config, layer)})
    hub.manifests[registry.digest(manifest)] = manifest
    hub.add_manifest(tag, mock_registry.index([mock_registry.descriptor(
        manifest, oci + "manifest.v1+json",
        platform={"os": "linux", "architecture": json.loads(config)["architecture"]})]))
    return f"{hub.host}/box:{tag}"


def publish_all(c, hub):
    """Returns the image with restic. The proxy's image is pulled, too."""
    m, archive = c.hosts[0], c.dir + "/image.tar"
    routes.load(c, routes.IMAGE, routes.fill_newer)
    m.swarm("image", "rm", routes.IMAGE)
    m.swarm("update", "--proxy-image", publish(hub, "haproxy", archive))
    for tag in "web", "wiki", "report":
        registry.Image(files=[("version", tag.encode())]).save(archive)
        publish(hub, tag, archive)
    backups.write_image(archive)
    return publish(hub, "restic", archive)


def unsaved(m):
    target = m.ask("GET", "/backups/target").json()
    return [s for s in target["Series"] + target["Pending"] if "GoodAt" not in s]


@long
@real_timeouts
def test_the_backups_outlive_all_hosts_the_registry_and_the_checkout():
    with Cluster() as c:
        hub = reachable(c.dir)
        c.build(1, 1)
        m, folder, target = c.hosts[0], c.dir + "/shop", c.dir + "/target"
        with hub:
            restic = publish_all(c, hub)
            write(folder, {"compose.yaml": SHOP.format(hub=hub.host),
                           ".env": "KEY=s3cret\n", "site.conf": "setting\n"})
            compose(m, folder, "up", "-d")
            m.swarm("exec", "shop_web", "sh", "-c", "echo orders >/www/index.html")
            m.create("--name", "wiki", "--mount", "source=pages,target=/pages", hub.host + "/box:wiki")
            m.swarm("exec", "wiki", "sh", "-c", "echo page >/pages/home")
            m.swarm("service", "create", "--name", "report", "--schedule", "@yearly",
                    "--entrypoint", "cat", hub.host + "/box:report", "/version")
            os.mkdir(target)
            m.swarm("update", "--backup-image", restic)
            write(c.dir, {"key": m.swarm("backup", "key")})
            check_in("3 volumes and 5 images", m.swarm("backup", "target", "set", target))
            wait_for("all is backed up without a command", lambda: not unsaved(m), 300)
        says(m, "passed", "backup", "drills")
        backups.settle(m)
        for h in c.hosts:
            h.power_off()
        shutil.rmtree(folder)

        new, second = c.host(), c.host()
        flags = "--restore", target, "--key-file", c.dir + "/key", "--backup-image", restic
        new.inside("mount", "--bind", "/bin/false", shutil.which("restic"))
        check_in("install restic", new.swarm("init", "--advertise-addr", "eth0", *flags, ok=False))
        new.inside("umount", shutil.which("restic"))
        second.inside("mount", "--bind", "/bin/false", shutil.which("restic"))
        new.init(*flags)
        second.join(new)
        said = new.swarm("update", "--resume", timeout=400)
        check("NOT restored" not in said, said)
        for h in new, second:
            routes.wait_status(h, "http://shop.test/")
            routes.equal(routes.get(h, "http://shop.test/").body, b"orders\n")
        says(new, "s3cret\nsetting", "exec", "shop_web", "sh", "-c", "echo $KEY; cat /site.conf")
        says(new, "page", "exec", "wiki", "cat", "/pages/home")
        check_in("report", new.swarm("service", "run", "report"))
        new.swarm("backup", "create", timeout=300)

        # A restored image is no upload, so its tag still follows the registry.
        with hub:
            registry.Image(files=[("version", b"newer")]).save(c.dir + "/image.tar")
            image = publish(hub, "wiki", c.dir + "/image.tar")
            new.swarm("service", "update", "--image", image, "wiki")
            says(new, "newer", "exec", "wiki", "cat", "/version")


@long
def test_a_restore_test_fails_if_the_target_has_lost_an_image():
    with Cluster(1) as c:
        m = c.hosts[0]
        target = backups.to_directory(c)
        load(c)
        keeper(c, "db", "--label", "com.docker.stack.namespace=shop")
        m.swarm("backup", "create")
        m.swarm("backup", "drill", "shop")
        for pack in glob.glob(target + "/images/data/*/*"):
            os.remove(pack)
        check_in("image localhost/", m.swarm("backup", "drill", "shop", ok=False))
        check_in("drill-failed", m.swarm("problems", "--format", "{{.Kind}}", ok=False))


@long
@follows("backup-incomplete", "container-backup-incomplete")
def test_each_volume_in_use_is_saved_and_other_storage_is_a_problem():
    with Cluster(1) as c:
        m = c.hosts[0]
        target = backups.to_directory(c)
        load(c)
        own_folder(m, "site")
        keeper(c, "agent", "--mode", "global")
        keeper(c, "cache", "--label", "swarm.backup=off")
        sleeper = "--init", "--entrypoint", "sleep", IMAGE, "1000"
        m.swarm("run", "-d", "--name", "box", "-v", "named:/n", "-v", "/anonymous", *sleeper)
        m.swarm("exec", "box", "sh", "-c", "echo row >/anonymous/rows")
        log(m, "agent", "start")
        wait_for("three volumes have a schedule", lambda: 3 == sum(
            row.startswith("volume-")
            for row in m.swarm("backup", "target", "show").splitlines()))
        m.swarm("backup", "create")
        anonymous, *others = sorted((os.path.basename(path) for path in glob.glob(
            target + "/volume-*")), key=len, reverse=True)
        routes.equal(sorted(others), ["volume-agent", "volume-named"])
        routes.equal(run(*backups.plain(c, target, anonymous), "dump", "-q", "latest", "/data/rows"),
                     "row\n")

        m.swarm("service", "update", "--mount-add", "type=bind,source=/mnt/site,target=/site", "agent")
        with by_hand(m, "backup-incomplete", "swarm.ephemeral"):
            check_in("folder /mnt/site: the backup failed", m.swarm("backup", "create", ok=False))
            m.swarm("service", "update", "--label-add", "swarm.ephemeral=/site", "agent")
        m.swarm("run", "-d", "--name", "host", "-v", "/mnt/site:/site", *sleeper)
        with by_hand(m, "container-backup-incomplete", "swarm.backup=off"):
            m.swarm("rm", "-f", "host")
            m.swarm("run", "-d", "--label", "swarm.backup=off", "-v", "/mnt/site:/site", *sleeper)
        m.swarm("backup", "create", "--all")
