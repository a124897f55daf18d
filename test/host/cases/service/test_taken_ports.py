"""A deployment publishes a port that another program is using."""
import json
import socket

import net
from cluster import Cluster
from node import check, check_in, curl


def project(*ports):
    return json.dumps({"services": {
        "web": {"image": "swarm/whoami", "ports": ports},
        "idle": {"image": "swarm/whoami", "ports": ["8090-8092:80"],
                 "deploy": {"replicas": 0}}}}).encode()


def test_a_deployment_fails_until_every_host_has_its_port():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        m.swarm("node", "drain", w.name)
        with net.socket_in(net.ns_of(w)) as other:
            other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            other.bind(("0.0.0.0", 8080))
            other.listen(1)
            said = m.deploy("shop", stdin=project("8081:80", "127.0.0.1:8082:80"))
            check("has not opened" not in said, said)
            for _ in "a new port", "no change":
                said = m.deploy("shop", stdin=project("8081:80", "8080:80"), ok=False)
                check_in(f"{w} cannot publish a port of shop_web: Host port 8080/tcp", said)
                check("shop is up" not in said, said)
            check_in("Hostname", curl(f"http://{m.ip}:8080/"))
        m.deploy("shop", stdin=project("8081:80", "8080:80"))
        check_in("Hostname", curl(f"http://{w.ip}:8080/"))
