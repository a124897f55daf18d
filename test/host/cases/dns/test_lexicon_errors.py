"""The errors of Lexicon's task, which reach logs, problems and alerts."""
import json
import os
import pathlib
import shutil
import subprocess
import urllib.parse

from node import REPO, check

KEY, PASSWORD = "c2VjcmV0+a2V5/b2Y=", 'my-Pa$$ "w*rd[1'
CREDENTIALS = f"TOKEN=hush\nTSIG=hmac-sha256:swarm:{KEY}\nPASSWORD={PASSWORD}\nDEBUG=1\n"
# The provider's text, and the task's.
ERRORS = [
    ("401 for url: http://localhost/api?session=other", "401 for url: http://localhost/api"),
    ("404 for url: http://localhost/hush/zones/hush", "404 for url: http://localhost/***/zones/***"),
    ("{'Authorization': 'Bearer hush'}", "{'Authorization': 'Bearer ***'}"),
    (f"bad key hmac-sha256:swarm:{KEY}.", "bad key ***."),
    (f"bad key {KEY.rstrip('=')}", "bad key ***"),
    (f"wrong password {PASSWORD} for ann", "wrong password *** for ann"),
    (json.dumps({"password": PASSWORD}), '{"password": "***"}'),
    (f"GET /login/{urllib.parse.quote(PASSWORD)} failed", "GET /login/*** failed"),
    ("Rate limit of 1200 requests", "Rate limit of 1200 requests"),
]


def test_credentials_are_left_out():
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    os.mkdir("/run/secrets")
    pathlib.Path("/run/secrets/hook").write_text(CREDENTIALS)
    pathlib.Path("/run/error").write_text("".join(said + "\n" for said, _ in ERRORS))
    lexicon = pathlib.Path("/run/lexicon")
    lexicon.write_text("#!/bin/sh\ncat /run/error >&2; exit 1\n")
    lexicon.chmod(0o755)
    for shell in ["sh"], ["bash"], [shutil.which("busybox"), "sh"]:
        done = subprocess.run(
            [*shell, REPO + "/core/manager/system/lexicon.sh", "provider", "shop.test",
             "A", "shop.test", "", "", ""],
            env={"PATH": "/run:" + os.environ["PATH"], "SWARM_TTL": "60"},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        check(done.returncode == 1, (shell, done.stdout))
        check(done.stdout.splitlines() == ["shop.test: " + shown for _, shown in ERRORS],
              (shell, done.stdout))
