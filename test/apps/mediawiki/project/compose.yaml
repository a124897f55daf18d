services:
  mediawiki:
    image: localhost:5000/mediawiki:1.39
    restart: always
    ports:
      - 8080:80
    links:
      - database
    volumes:
      - images:/var/www/html/images
      # After the installation, save LocalSettings.php here, and uncomment this line.
      # - ./LocalSettings.php:/var/www/html/LocalSettings.php
  database:
    image: localhost:5000/mariadb:10.11
    restart: always
    environment:
      MARIADB_DATABASE: my_wiki
      MARIADB_USER: wikiuser
      MARIADB_PASSWORD: example
    volumes:
      - db:/var/lib/mysql
volumes:
  images:
  db:
