"""customers.py - order from apps/shop.py without a pause, and remember when each
order was sent and confirmed."""
import collections
import http.client
import itertools
import random
import socket
import threading
import time

import routes
from node import check, wait_for

TIMEOUT_S = 240
# status is 200, another status, or an exception.
Order = collections.namedtuple("Order", "number ip sent_at ended_at status")


class Customers:
    """Like browsers, they try the next address if they cannot connect. They
    repeat nothing once they have a connection.

    Each failed request and each confirmed order that the shop lacks fails the
    test, unless excuse() or write_off() has accepted it."""
    at_once, pause_s = 3, 0.1

    def __init__(self, ips, url):
        self.ips, self.url, self.root = ips, url, None
        self.numbers, self.orders, self.under_way = itertools.count(1), [], set()
        self.excused, self.written_off = set(), set()
        for _ in range(self.at_once):
            threading.Thread(target=self.order, daemon=True).start()

    def connect(self, client, ips):
        """Keep-alive packets end the wait for a host that has died."""
        for ip in random.sample(ips, len(ips)):
            try:
                sock = socket.create_connection(
                    (ip, 443 if client.scheme == "https" else client.port), 2)
            except OSError:
                continue
            sock.settimeout(90)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, value in ((socket.TCP_KEEPIDLE, 2), (socket.TCP_KEEPINTVL, 1),
                                  (socket.TCP_USER_TIMEOUT, 10000)):
                sock.setsockopt(socket.IPPROTO_TCP, option, value)
            client.ip, client.sock = ip, sock
            if client.scheme == "https":
                client.sock = client.tls.wrap_socket(sock, server_hostname=client.host)
            return
        raise OSError("no address answers")

    def send(self, client, method):
        return client.ask(method=method)

    def ask(self, method, path="", ips=None):
        """Returns the address, the status and the words of the answer."""
        client = routes.Client(None, f"{self.url}/{path}", self.root)
        try:
            self.connect(client, ips or self.ips)
            answer = self.send(client, method)
            return client.ip, answer.status, answer.body.decode().split()
        except (OSError, http.client.HTTPException) as e:
            return client.ip, e, []
        finally:
            client.close()

    def order(self):
        while True:
            time.sleep(self.pause_s)
            number, sent_at = next(self.numbers), time.time()
            self.under_way.add(number)
            ip, status, _ = self.ask("POST", number)
            self.orders.append(Order(number, ip, sent_at, time.time(), status))
            self.under_way.remove(number)

    def confirmed(self):
        return {o.number: o for o in list(self.orders) if o.status == 200}

    def failed(self):
        return [o for o in list(self.orders)
                if o.status != 200 and o.number not in self.excused]

    def wait_open(self, but):
        """Waits until each address answers, and earlier requests have ended."""
        for ip in set(self.ips) - {but}:
            wait_for(f"the shop answers at {ip}", lambda i=ip: self.ask(
                "GET", ips=[i])[1] == 200 or time.sleep(0.2), TIMEOUT_S)
        earlier = set(self.under_way)
        wait_for("earlier requests end", lambda: not earlier & self.under_way, TIMEOUT_S)

    def excuse(self, since, but=None):
        """Accepts and returns the requests that fail from then until the shop is
        open. but is the address of a dead host."""
        self.wait_open(but)
        failed = [o for o in self.failed() if o.ended_at >= since]
        self.excused |= {o.number for o in failed}
        return failed

    def compare(self, stored):
        """stored() gives the shop's numbers. Returns the confirmed orders that
        are not among them."""
        confirmed, numbers = self.confirmed(), stored()
        check(not numbers & self.written_off, "orders that were lost are back")
        return [o for n, o in confirmed.items()
                if n not in numbers and n not in self.written_off]

    def read(self):
        """Returns the shop's version and its numbers."""
        _, status, words = self.ask("GET")
        check(status == 200, f"the shop does not list its orders: {status}")
        return words[0], {int(w) for w in words[1:]}

    def lost(self):
        return self.compare(lambda: self.read()[1])

    def write_off(self, since, until):
        """Accepts and returns the lost orders. Each must have been under way
        between these two times."""
        lost = self.lost()
        check(lost, "no order is lost, so the test has not tried the promise")
        wrong = [o for o in lost if o.ended_at < since or o.sent_at > until]
        check(not wrong, f"{len(wrong)} lost orders are not of {since} to {until}: {wrong[:9]}")
        self.written_off |= {o.number for o in lost}
        return lost

    def check(self):
        """Waits for more orders. Returns how many the shop has confirmed and kept."""
        count = len(self.confirmed())
        wait_for("orders come", lambda: len(self.confirmed()) > count + 20)
        failed, lost = self.failed(), self.lost()
        check(not failed, f"{len(failed)} failed requests: {failed[:9]}")
        check(not lost, f"{len(lost)} lost orders: {lost[:9]}")
        return len(self.confirmed()) - len(self.written_off)
