<?php
// A guest book. It keeps each entry in the database and as a file.
$db = pg_connect(getenv("DATABASE"));
$cache = new Redis();
$cache->connect(getenv("CACHE"), 6379, 2);
$cache->incr("visits");
pg_query($db, "create table if not exists entries (name text primary key)");
if (isset($_GET["name"])) {
    pg_query_params($db, "insert into entries values ($1) on conflict do nothing",
                    [$_GET["name"]]);
    file_put_contents("/var/www/uploads/" . basename($_GET["name"]), "signed");
}
$names = pg_fetch_all_columns(pg_query($db, "select * from entries order by 1"));
echo "version ", getenv("VERSION"), ": ", implode(" ", $names);
