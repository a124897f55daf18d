/* cert_files_test.c - reads directories as users make them for Docker, with
 * certificates and keys of openssl. Without openssl, it is skipped. */
#include "net/tls/cert_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test/t.h"

/* Runs a shell command in dir. */
static int
run(const char *dir, const char *command)
{
	char line[1024];

	snprintf(line, sizeof(line), "cd %s && { %s; } >/dev/null 2>&1", dir,
		 command);
	return system(line);
}

#define CERT(key, name)                                                        \
	key " && openssl req -x509 -new -key " name ".key -subj /CN=" name     \
	    " -days 2 -out " name ".cert"
#define EC(curve, name)                                                        \
	"openssl ecparam -genkey -name " curve " -out " name ".key"
#define RSA(bits, name) "openssl genrsa -out " name ".key " bits
#define PKCS1(name)                                                            \
	" && openssl rsa -traditional -in " name ".key -out t && mv t " name   \
	".key"

T(a_directory_has_authorities_and_a_client_certificate)
{
	static const struct {
		const char *make;
		size_t authorities, chain;
		const char *why; /* of a failure */
	} rows[] = {
		{ "true", 0, 0, NULL },
		{ "rmdir $PWD", 0, 0, NULL },
		{ CERT(RSA("2048", "client"), "client"), 0, 1, NULL },
		{ CERT(RSA("1024", "a"), "a") PKCS1("a"), 0, 1, NULL },
		{ CERT(EC("prime256v1", "a"), "a"), 0, 1, NULL },
		{ CERT(EC("secp384r1", "a"), "a"), 0, 1, NULL },
		{ CERT(EC("secp521r1", "a"), "a"), 0, 1, NULL },
		{ CERT(EC("prime256v1", "a"), "a") " && mv a.cert ca.crt; "
						   "rm a.key",
		  1, 0, NULL },
		{ CERT(EC("prime256v1", "a"), "a") " && cp a.cert x.crt && "
						   "cat x.crt >>a.cert",
		  1, 2, NULL },
		{ CERT(EC("prime256v1", "a"), "a") "; rm a.cert", 0, 0,
		  "a.cert is missing" },
		{ CERT(EC("prime256v1", "a"), "a") "; rm a.key", 0, 0,
		  "cannot open" },
		{ CERT(EC("prime256v1", "a"), "a") "; " EC("prime256v1", "a"),
		  0, 0, "does not belong" },
		{ CERT(RSA("1024", "a"), "a") "; " RSA("1024", "a"), 0, 0,
		  "does not belong" },
		{ CERT(RSA("1024", "a"), "a") "; " EC("prime256v1", "a"), 0, 0,
		  "does not belong" },
		{ CERT(EC("secp224r1", "a"), "a"), 0, 0, "neither RSA" },
		{ CERT(EC("prime256v1", "a"),
		       "a") "; openssl ec -in a.key -aes128 -passout pass:abcd "
			    "-out t; mv t a.key",
		  0, 0, "a.cert" },
		{ CERT(EC("prime256v1", "a"), "a") "; echo >a.key", 0, 0,
		  "no private key" },
		{ CERT(EC("prime256v1", "a"), "a") "; echo >a.cert", 0, 0,
		  "no certificate" },
		{ "echo -----BEGIN CERTIFICATE----- >ca.crt", 0, 0, "ca.crt" },
	};

	t_needs_program("openssl");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char dir[] = "/tmp/certs-XXXXXX", line[64];
		struct authorities t = { 0 };
		struct client_cert own = { 0 };
		struct err e = { 0 };
		int r;

		T_ROW(rows[i].make);
		OK(mkdtemp(dir) != NULL);
		EQ(run(dir, rows[i].make), 0);
		r = cert_files_read(dir, &t, &own, &e);
		EQ(r < 0, rows[i].why != NULL);
		OK(rows[i].why == NULL || strstr(e.msg, rows[i].why) != NULL);
		if (r == 0) {
			EQ(t.count, rows[i].authorities);
			EQ(own.count, rows[i].chain);
		}
		authorities_close(&t);
		client_cert_close(&own);
		snprintf(line, sizeof(line), "rm -rf %s", dir);
		EQ(run("/", line), 0);
	}
}
