"""client.py - Radicale, a CalDAV and CardDAV server. Its container is read-only, has few
capabilities, and limits memory and processes. It speaks WebDAV, and locks its files."""
import re

from application import Application, basic

BOOK = """<?xml version="1.0"?><mkcol xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:carddav">
<set><prop><resourcetype><collection/><C:addressbook/></resourcetype></prop></set></mkcol>"""


class Client(Application):
    service, port, published = "radicale", 5232, 5232
    versions = "localhost:5000/radicale:3.1", "localhost:5000/radicale:3.5"
    setting = "config/config", "realm = Radicale", "realm = Contacts"
    file = "radicale", "/data", "*/book/1.vcf"

    def set_up(self, user):
        self.headers, self.user = basic("ann"), user
        self.ask("MKCOL", "/ann/book/", BOOK)

    def write(self, number):
        self.ask("PUT", f"/ann/book/{number}.vcf", "BEGIN:VCARD\r\nVERSION:3.0\r\n"
                 f"UID:{number}\r\nFN:{number}\r\nN:{number};;;;\r\nEND:VCARD\r\n")

    def read(self):
        return map(int, re.findall(rb"^FN:(\d+)", self.ask("GET", "/ann/book/").body, re.M))

    def has_setting(self):
        answer = self.ask("GET", "/ann/", headers={"Authorization": ""}, status=[401])
        return "Contacts" in answer.headers["WWW-Authenticate"]

    def version(self):
        return self.user.type("swarm compose exec -T radicale radicale --version")
