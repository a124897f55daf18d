"""client.py - MediaWiki with MariaDB. Its installer generates LocalSettings.php, which the
user then mounts. A new version needs a manual migration, with maintenance/update.php. A write
creates a page."""
import urllib.parse

from application import PASSWORD, Application
from node import Gone, wait_for

API = "/api.php?format=json&formatversion=2&action="
TOKEN = "+\\"  # of anonymous users
SETTINGS = """
$wgRateLimits = [];
$wgEnableUploads = true;
$wgFileExtensions[] = 'txt';
$wgGroupPermissions['*']['upload'] = true;
"""


class Client(Application):
    service, port, published = "mediawiki", 80, 8080
    versions = "localhost:5000/mediawiki:1.39", "localhost:5000/mediawiki:1.43"
    setting = "LocalSettings.php", 'wgSitename = "Notes"', 'wgSitename = "Handbook"'
    file = "mediawiki", "/var/www/html/images", "*/Minutes.txt"

    def first_steps(self, user):
        user.up()
        user.type("swarm compose exec -T mediawiki php maintenance/install.php --confpath /tmp "
                  "--dbserver database --dbname my_wiki --dbuser wikiuser --dbpass example "
                  f"--server http://app.test:8080 --scriptpath '' --pass {PASSWORD} Notes Ann")
        user.type("swarm compose cp mediawiki:/tmp/LocalSettings.php .")
        user.save("LocalSettings.php", user.read("LocalSettings.php") + SETTINGS)
        user.edit("compose.yaml", "# - ./Local", "- ./Local")
        user.up()

    def call(self, action, *request, **more):
        """The API reports errors with the status 200."""
        answer = self.ask("POST", API + action, *request, **more)
        if "MediaWiki-API-Error" in answer.headers:
            raise Gone(f"{action}: {answer.body[:400]}")
        return answer.json()

    def set_up(self, user):
        self.call("upload&filename=Minutes.txt",
                  f'--cut\r\nContent-Disposition: form-data; name="token"\r\n\r\n{TOKEN}\r\n'
                  '--cut\r\nContent-Disposition: form-data; name="file"; filename="Minutes.txt"'
                  "\r\n\r\nThe meeting has ended.\r\n--cut--\r\n",
                  {"Content-Type": "multipart/form-data; boundary=cut"})

    def before_route(self, user):
        user.edit("LocalSettings.php", "http://app.test:8080", "https://app.test")

    def change_setting(self, user):
        super().change_setting(user)
        wait_for("PHP reads the file again", self.has_setting)

    def migrate(self, user):
        user.type("swarm stack point create -m 'before the migration'")
        user.type("swarm compose run --rm -T mediawiki php maintenance/update.php --quick")

    def write(self, number):
        self.call("edit", form={"title": f"Note {number}", "text": number, "token": TOKEN})

    def read(self):
        page = {"continue": ""}
        while page:
            got = self.call("query&list=allpages&apprefix=Note&aplimit=500&" +
                            urllib.parse.urlencode(page), form={})
            yield from (int(row["title"].split()[1]) for row in got["query"]["allpages"])
            page = got.get("continue")

    def about(self):
        return self.call("query&meta=siteinfo", form={})["query"]["general"]

    def has_setting(self):
        return self.about()["sitename"] == "Handbook"

    def version(self):
        return self.about()["generator"]
