"""browser.py - Debian's Chromium without a screen, for the tests of the page. It
is driven by its own protocol, through two pipes."""
import base64
import ctypes
import errno
import json
import os
import shutil
import socket
import struct
import subprocess
import tempfile
import time

from node import Failed, Gone, wait_for

PROGRAM = shutil.which("chromium")
FLAGS = ["--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run",
         "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--disable-extensions", "--disable-dev-shm-usage",
         "--remote-debugging-pipe"]

SOCKET_CALL = {"x86_64": 41, "aarch64": 198}


def hide_interfaces():
    """Chromium fails the requests that are connecting whenever an interface gets
    an address, as that of each new container does a second after its start. This
    seccomp filter refuses the socket on which it would learn of that."""
    load, unless, answer = 0x20, 0x15, 0x06
    steps = [(load, 0, 0, 0), (unless, 0, 5, SOCKET_CALL[os.uname().machine]),
             (load, 0, 0, 16), (unless, 0, 3, socket.AF_NETLINK),
             (load, 0, 0, 32), (unless, 0, 1, socket.NETLINK_ROUTE),
             (answer, 0, 0, 0x50000 | errno.EAFNOSUPPORT), (answer, 0, 0, 0x7fff0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *s) for s in steps))
    program = struct.pack("HP", len(steps), ctypes.addressof(code))
    if ctypes.CDLL(None).prctl(22, 2, program, 0, 0) != 0:  # PR_SET_SECCOMP
        raise Failed("the kernel refuses a seccomp filter")


class Browser:
    """A browser with one page. Use it as a context manager."""

    def __init__(self, width=1280, height=800, dark=False, flags=()):
        if not PROGRAM:
            raise Failed("there is no chromium: on Debian, make deps-test installs it")
        self.width, self.height, self.dark = width, height, dark
        self.dir = tempfile.mkdtemp(prefix="swarm-browser-")
        self.flags = [*FLAGS, *flags]
        self.count, self.rest, self.events = 0, b"", []

    def __enter__(self):
        there, self.out = os.pipe()  # the browser reads 3 and writes 4
        self.into, back = os.pipe()

        def pipes():
            a, b = os.dup(there), os.dup(back)
            os.dup2(a, 3)
            os.dup2(b, 4)
            hide_interfaces()
        self.process = subprocess.Popen(
            [PROGRAM, *self.flags, f"--user-data-dir={self.dir}", "about:blank"],
            preexec_fn=pipes, close_fds=False, start_new_session=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        os.close(there)
        os.close(back)
        target = wait_for("the browser has a page", lambda: next(
            (t["targetId"] for t in self.send("Target.getTargets")["targetInfos"]
             if t["type"] == "page"), None))
        self.session = self.send("Target.attachToTarget", targetId=target,
                                 flatten=True)["sessionId"]
        for part in ("Page", "Runtime", "Log"):
            self.send(f"{part}.enable")
        self.resize(self.width, self.height)
        self.paint(self.dark)
        return self

    def __exit__(self, *why):
        try:
            self.session = None
            self.send("Browser.close")
            self.process.wait(20)
        except (Failed, OSError, subprocess.TimeoutExpired):
            self.process.kill()
            self.process.wait()
        os.close(self.out)
        os.close(self.into)
        shutil.rmtree(self.dir, ignore_errors=True)

    def message(self):
        while b"\0" not in self.rest:
            piece = os.read(self.into, 1 << 20)
            if not piece:
                raise Failed("the browser ended")
            self.rest += piece
        line, self.rest = self.rest.split(b"\0", 1)
        return json.loads(line)

    session = None

    def send(self, method, **params):
        self.count += 1
        order = {"id": self.count, "method": method, "params": params}
        if self.session:
            order["sessionId"] = self.session
        os.write(self.out, json.dumps(order).encode() + b"\0")
        while True:
            got = self.message()
            if got.get("id") == self.count:
                if "error" in got:
                    why = got["error"]["message"]
                    raise (Gone if "navigated" in why else Failed)(f"{method}: {why}")
                return got["result"]
            self.events.append(got)

    # ---- what a user does ----

    def resize(self, width, height):
        self.send("Emulation.setDeviceMetricsOverride", width=width,
                  height=height, deviceScaleFactor=1, mobile=width < 600)

    def paint(self, dark):
        self.send("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme",
             "value": "dark" if dark else "light"}])

    def open(self, address):
        self.send("Page.navigate", url=address)
        self.see("the page has loaded", "document.readyState === 'complete'")

    def run(self, code):
        """Returns the value of an expression in the page."""
        got = self.send("Runtime.evaluate", expression=code, awaitPromise=True,
                        returnByValue=True)
        if "exceptionDetails" in got:
            raise Failed(f"{code}: {got['exceptionDetails']}")
        return got["result"].get("value")

    def see(self, what, code, seconds=None):
        """Waits until an expression is true."""
        return wait_for(what, lambda: self.run(code), seconds)

    def type(self, text):
        for c in text:
            if c == "\n":
                self.key("Enter", 13)
            else:
                self.send("Input.insertText", text=c)

    def key(self, name, code=0, modifiers=0):
        """Enter also presses the button that has the focus."""
        text = "\r" if name == "Enter" else ""
        for kind in ("keyDown" if text else "rawKeyDown", "keyUp"):
            self.send("Input.dispatchKeyEvent", type=kind, key=name, text=text,
                      windowsVirtualKeyCode=code, modifiers=modifiers)

    def complaints(self):
        """Returns the page's errors: exceptions, and refusals by its policy."""
        found = []
        for e in self.events:
            if e["method"] == "Runtime.exceptionThrown":
                found.append(json.dumps(e["params"]["exceptionDetails"])[:600])
            if e["method"] == "Log.entryAdded" and \
                    "Content Security Policy" in e["params"]["entry"]["text"]:
                found.append(e["params"]["entry"]["text"])
        return found

    def shot(self, path):
        time.sleep(0.7)  # until nothing moves
        with open(path, "wb") as f:
            f.write(base64.b64decode(
                self.send("Page.captureScreenshot")["data"]))
