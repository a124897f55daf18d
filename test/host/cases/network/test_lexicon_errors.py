"""The errors of Lexicon's task, which reach logs, problems and alerts."""
import os
import pathlib
import subprocess

from node import REPO, check


def test_a_token_in_a_quoted_url_is_left_out():
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    os.mkdir("/run/secrets")
    pathlib.Path("/run/secrets/hook").write_text("TOKEN=hush\n")
    lexicon = pathlib.Path("/run/lexicon")
    lexicon.write_text('#!/bin/sh\necho "401 for url: http://localhost/api?key=$TOKEN"; exit 1\n')
    lexicon.chmod(0o755)
    done = subprocess.run(
        ["sh", REPO + "/core/manager/system/lexicon.sh", "provider", "shop.test",
         "A", "shop.test", "", "", ""], env={"PATH": "/run:" + os.environ["PATH"]},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    check(done.returncode == 1 and done.stdout == "401 for url: http://localhost/api\n", "the error")
