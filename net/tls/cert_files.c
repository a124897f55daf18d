/* cert_files.c - reads the certificates on this host's disk; see cert_files.h.
 */
#include "net/tls/cert_files.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"

#define FILE_MAX (UINT32_C(4) << 20)
#define READ_MAX 65536

/* Where the distributions keep the bundle; the first that exists is used. */
static const char *const bundles[] = {
	"/etc/ssl/certs/ca-certificates.crt",
	"/etc/pki/tls/certs/ca-bundle.crt",
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
	"/etc/ssl/ca-bundle.pem",
	"/etc/ssl/cert.pem",
};

static int
read_file(const char *path, struct buf *ret, struct err *e)
{
	FILE *f = fopen(path, "re");
	size_t n = 1;

	if (f == NULL)
		return err_set(e, -errno, "cannot open %s: %s", path,
			       strerror(errno));
	while (n > 0 && ret->len <= FILE_MAX) {
		n = fread(buf_room(ret, READ_MAX), 1, READ_MAX, f);
		ret->len += n;
	}
	fclose(f);
	if (ret->len > FILE_MAX)
		return err_set(e, -EFBIG, "%s is longer than %u bytes", path,
			       FILE_MAX);
	return 0;
}

static int
add_file(struct authorities *t, const char *path, struct err *e)
{
	owned(buf_fini) struct buf pem = { 0 };
	int r = read_file(path, &pem, e);

	if (r == 0)
		r = authorities_add(t, buf_cstr(&pem), e);
	return r < 0 ? err_wrap(e, r, "the certificates of %s", path) : 0;
}

/* Returns whether the file had any authority. */
static bool
add_bundle(struct authorities *t, const char *path)
{
	owned(buf_fini) struct buf pem = { 0 };
	size_t before = t->spare_count;
	struct err ignored;

	if (read_file(path, &pem, &ignored) == 0)
		(void)authorities_add_spare(t, buf_cstr(&pem), &ignored);
	return t->spare_count > before;
}

void
cert_files_add_host(struct authorities *t)
{
	const char *own = getenv("SSL_CERT_FILE");

	if (!str_empty(own))
		(void)add_bundle(t, own);
	for (size_t i = 0; i < ARRAY_LEN(bundles); i++)
		if (add_bundle(t, bundles[i]))
			return;
}

/* ---- one registry ---------------------------------------------------- */

/* Returns path with its last len bytes replaced. */
static char *
sibling(const char *path, size_t len, const char *end, struct arena *a)
{
	return arena_printf(a, "%.*s%s", (int)(strlen(path) - len), path, end);
}

static int
read_pair(const char *cert, const char *key, struct client_cert *ret,
	  struct err *e)
{
	owned(buf_fini) struct buf chain = { 0 };
	struct buf secret = { 0 };
	int r = read_file(cert, &chain, e);

	if (r == 0)
		r = read_file(key, &secret, e);
	if (r == 0)
		r = client_cert_read(buf_cstr(&chain), buf_cstr(&secret), ret,
				     e);
	if (secret.p != NULL)
		mem_wipe(secret.p, secret.cap);
	buf_fini(&secret);
	return r < 0 ? err_wrap(e, r, "the certificate %s", cert) : 0;
}

int
cert_files_load(const char *ca, const char *cert, const char *key,
		struct authorities *t, struct client_cert *ret, struct err *e)
{
	int r = add_file(t, ca, e);

	if (r == 0 && t->count == 0)
		return err_set(e, -EINVAL, "%s has no certificate", ca);
	return r < 0 ? r : read_pair(cert, key, ret, e);
}

static int
take_file(const char *path, struct authorities *t, struct client_cert *ret,
	  struct arena *a, struct err *e)
{
	const char *other;

	if (str_ends(path, ".crt"))
		return add_file(t, path, e);
	if (str_ends(path, ".cert")) {
		other = sibling(path, strlen(".cert"), ".key", a);
		return ret->count > 0 ? 0 : read_pair(path, other, ret, e);
	}
	if (!str_ends(path, ".key"))
		return 0;
	other = sibling(path, strlen(".key"), ".cert", a);
	if (access(other, F_OK) == 0)
		return 0;
	return err_set(e, -ENOENT, "%s has no certificate: %s is missing", path,
		       other);
}

int
cert_files_read(const char *dir, struct authorities *t, struct client_cert *ret,
		struct err *e)
{
	struct dirent **names;
	int count = scandir(dir, &names, NULL, alphasort), r = 0;
	struct arena a;

	if (count < 0)
		return errno == ENOENT || errno == ENOTDIR
			       ? 0
			       : err_set(e, -errno, "cannot read %s: %s", dir,
					 strerror(errno));
	arena_init(&a);
	for (int i = 0; i < count; i++) {
		if (r == 0)
			r = take_file(arena_printf(&a, "%s/%s", dir,
						   names[i]->d_name),
				      t, ret, &a, e);
		free(names[i]);
	}
	free(names);
	arena_fini(&a);
	return r;
}

int
cert_files_open(const char *host, struct authorities *t,
		struct client_cert *ret, struct err *e)
{
	char dir[PATH_MAX];

	snprintf(dir, sizeof(dir), CERTS_DIR "/%s", host);
	cert_files_add_host(t);
	return cert_files_read(dir, t, ret, e);
}
