#!/bin/sh
# wordpress.sh - fills an empty volume with WordPress, as its official image does,
# and serves it.
set -e
cd /var/www/html
[ -e wp-config.php ] || {
	busybox cp -a /usr/src/wordpress/. .
	cat >wp-config.php <<-'END'
		<?php
		foreach (['HOST', 'NAME', 'USER', 'PASSWORD'] as $key)
		    define("DB_$key", getenv("WORDPRESS_DB_$key"));
		if (($_SERVER['HTTP_X_FORWARDED_PROTO'] ?? '') == 'https')
		    $_SERVER['HTTPS'] = 'on';
		define('WP_HTTP_BLOCK_EXTERNAL', true);
		define('DISABLE_WP_CRON', true);
		$table_prefix = 'wp_';
		require_once ABSPATH . 'wp-settings.php';
	END
}
PHP_CLI_SERVER_WORKERS=4 php -q -S 0.0.0.0:80 -d zend_extension=opcache \
	-d extension=mysqlnd -d extension=mysqli -d extension=ctype &
trap exit TERM
wait
