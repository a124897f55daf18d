"""client.py - WordPress with MariaDB, without health checks or depends_on. It answers 500
until its database is up, and Apache stops on SIGWINCH. As with the official image, an upgrade
replaces PHP and Apache, but not the WordPress in the volume. A write is an upload: a row in
the database and a file."""
import itertools
import urllib.parse

from application import PASSWORD, Application
from node import wait_for

MEDIA = "/?rest_route=/wp/v2/media"


class Client(Application):
    service, port, published = "wordpress", 80, 8080
    versions = "localhost:5000/wordpress:php8.2", "localhost:5000/wordpress:php8.4"
    setting = "compose.yaml", "define('DISABLE", \
        "define('WP_HOME', 'https://app.test');\n        define('DISABLE"
    file = "wordpress", "/var/www/html/wp-content/uploads", "*/1.txt"

    def set_up(self, user):
        wait_for("the installer answers", lambda: self.ask("GET", "/wp-admin/install.php"))
        self.ask("POST", "/wp-admin/install.php?step=2", form={
            "weblog_title": "Blog", "user_name": "ann", "admin_email": "ann@app.test",
            "admin_password": PASSWORD, "admin_password2": PASSWORD})
        self.keep_cookies(self.ask("POST", "/wp-login.php", status=[302],
                                   form={"log": "ann", "pwd": PASSWORD}))
        self.headers["X-WP-Nonce"] = self.ask(
            "GET", "/wp-admin/admin-ajax.php?action=rest-nonce").body

    def write(self, number):
        self.ask("POST", MEDIA, str(number), status=[201], headers={
            "Content-Type": "text/plain",
            "Content-Disposition": f"attachment; filename={number}.txt"})

    def read(self):
        for page in itertools.count(1):
            answer = self.ask("GET", f"{MEDIA}&_fields=source_url&orderby=id&order=asc&"
                              f"per_page=100&page={page}")
            for row in answer.json():
                yield int(self.ask("GET", urllib.parse.urlsplit(row["source_url"]).path).body)
            if page >= int(answer.headers["X-WP-TotalPages"]):
                return

    def has_setting(self):
        return self.get("/?rest_route=/&_fields=home")["home"] == "https://app.test"

    def version(self):
        header = self.ask("GET", "/?rest_route=/&_fields=home").headers["X-Powered-By"]
        return header.replace("PHP/", "php")
