/* cert_path_test.c - chains of web servers, made by openssl. Without openssl,
 * it is skipped. */
#include "net/fetch/cert_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/tls/cert.h"
#include "net/tls/pem.h"
#include "test/t.h"

/* cert FILE NAME ISSUER KEY [EXTENSION...]; "false" has root's name and another
 * key. */
static const char script[] =
	"set -e; for k in 1 2 3 4; do\n"
	" openssl ecparam -genkey -name prime256v1 -out key$k; done\n"
	"cert() { f=$1 n=$2 by=$3; cp key$4 $f.key; shift 4\n"
	" [ $by = - ] && by= || by=\"-CA $by -CAkey $by.key\"\n"
	" openssl req -x509 -new -config /dev/null -days 2 -key $f.key \\\n"
	"  -subj /CN=$n $by -out $f $(for x; do echo -addext $x; done); }\n"
	"CA=basicConstraints=critical,CA:TRUE\n"
	"FOR=subjectAltName=DNS:a.test,DNS:*.w.test,DNS:10.0.0.2,IP:10.0.0.1,"
	"IP:2001:db8::1\n"
	"cert root root - 1 $CA\n"
	"cert false root - 2 $CA\n"
	"cert bound root - 1 $CA 'nameConstraints=permitted;DNS:w.test'\n"
	"cert top top root 2 $CA\n"
	"cert last top root 2 $CA,pathlen:0\n"
	"cert mid mid top 3 $CA\n"
	"cert plain mid top 3 basicConstraints=CA:FALSE\n"
	"cert nosign mid top 3 $CA keyUsage=digitalSignature\n"
	"cert mail mid top 3 $CA extendedKeyUsage=emailProtection\n"
	"cert only mid top 3 $CA 'nameConstraints=critical,permitted;DNS:test,"
	"permitted;IP:10.0.0.0/255.0.0.0,excluded;DNS:x.w.test'\n"
	"cert partly mid top 3 $CA 'nameConstraints=permitted;DNS:est'\n"
	"cert leaf x mid 4 $FOR extendedKeyUsage=critical,serverAuth\n"
	"cert client x root 4 $FOR extendedKeyUsage=clientAuth\n"
	"cert strange x root 4 $FOR 1.2.3=critical,DER:0500\n"
	"cert forged x false 4 $FOR\n"
	"cert common a.test root 4\n"
	"openssl req -x509 -new -config /dev/null -key key4 -subj /CN=x \\\n"
	" -CA root -CAkey root.key -addext $FOR -sha1 -out old\n"
	"cert self x - 4 $FOR\n"
	"cert twin x - 3 $FOR\n";

static const struct row {
	const char *sent, *trusted, *host;
	const char *why; /* NULL: accepted */
	int days;	 /* from now */
} rows[] = {
	{ "leaf mid top", "root", "a.test", NULL, 0 },
	{ "leaf leaf root top mid", "root", "A.test.", NULL, 0 },
	{ "leaf plain false mid last top", "root", "a.test", NULL, 0 },
	{ "leaf", "mid", "a.test", NULL, 0 },
	{ "leaf mid", "root", "a.test", "not from a CA", 0 },
	{ "leaf mid top root", "false", "a.test", "not from a CA", 0 },
	{ "forged false", "root", "a.test", "not from a CA", 0 },
	{ "leaf", "plain", "a.test", "not from a CA", 0 },
	{ "leaf mid top", "root", "a.test", "has expired", 3 },
	{ "leaf mid top", "root", "a.test", "not valid before", -1 },
	{ "leaf", "mid", "y.w.test", NULL, 0 },
	{ "leaf", "mid", "w.test", "not valid for", 0 },
	{ "leaf", "mid", "z.y.w.test", "not valid for", 0 },
	{ "leaf", "mid", "ba.test", "not valid for", 0 },
	{ "leaf", "mid", "x", "not valid for", 0 },
	{ "leaf", "mid", "10.0.0.1", NULL, 0 },
	{ "leaf", "mid", "2001:db8::1", NULL, 0 },
	{ "leaf", "mid", "10.0.0.2", "not valid for", 0 },
	{ "common", "root", "a.test", "no subjectAltName", 0 },
	{ "old", "root", "a.test", "SHA-1", 0 },
	{ "old", "old", "a.test", NULL, 0 },
	{ "leaf plain top", "root", "a.test", "not belong to a CA", 0 },
	{ "leaf nosign top", "root", "a.test", "not belong to a CA", 0 },
	{ "leaf mid last", "root", "a.test", "not allowed to create", 0 },
	{ "leaf mail top", "root", "a.test", "not a server certificate", 0 },
	{ "client", "root", "a.test", "not a server certificate", 0 },
	{ "strange", "root", "a.test", "unknown critical", 0 },
	{ "leaf only top", "root", "a.test", NULL, 0 },
	{ "leaf only top", "root", "10.0.0.1", NULL, 0 },
	{ "leaf only top", "root", "2001:db8::1", "name constraints", 0 },
	{ "leaf only top", "root", "x.w.test", "name constraints", 0 },
	{ "leaf partly top", "root", "a.test", "name constraints", 0 },
	{ "leaf mid top", "bound", "y.w.test", NULL, 0 },
	{ "leaf mid top", "bound", "a.test", "name constraints", 0 },
	{ "self", "self", "a.test", NULL, 0 },
	{ "twin", "self", "a.test", "not from a CA", 0 },
};

static const char *
read_pem(const char *dir, const char *name, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err e;

	EQ(fs_read(arena_printf(a, "%s/%s", dir, name), CERT_PEM_MAX, &text,
		   &e),
	   0);
	return arena_strdup(a, buf_cstr(&text));
}

static void
try_row(const char *dir, const struct row *row, struct arena *a)
{
	struct authorities trusted = { 0 };
	struct cert_path p = {
		.trusted = &trusted,
		.host = row->host,
		.now_ns = clock_wall_ns() + row->days * 86400 * NS_PER_S,
	};
	char *names = arena_strdup(a, row->sent), label[PEM_LABEL_MAX];
	struct err e = { 0 };

	T_ROW(arena_printf(a, "%s by %s for %s", row->sent, row->trusted,
			   row->host));
	EQ(authorities_add(&trusted, read_pem(dir, row->trusted, a), &e), 0);
	while (names != NULL) {
		const char *pem = read_pem(dir, strsep(&names, " "), a);
		owned(buf_fini) struct buf der = { 0 };

		EQ(pem_next(&pem, CERT_BYTES_MAX, label, &der, &e), 1);
		p.sent[p.count++] =
			(struct bytes){ arena_dup(a, der.p, der.len), der.len };
	}
	EQ(cert_path_check(&p, &e) == 0, row->why == NULL);
	OK(strstr(e.msg, str_or(row->why, "")) != NULL);
	authorities_close(&trusted);
	/* The same in a host's bundle. */
	EQ(authorities_add_spare(&trusted, read_pem(dir, row->trusted, a), &e),
	   0);
	EQ(cert_path_check(&p, &e) == 0, row->why == NULL);
	OK(strstr(e.msg, str_or(row->why, "")) != NULL);
	authorities_close(&trusted);
}

T(a_chain_is_accepted_if_it_has_a_valid_path)
{
	owned(arena_fini) struct arena a = { 0 };
	char dir[] = "/tmp/certs-XXXXXX";

	t_needs_program("openssl");
	OK(mkdtemp(dir) != NULL);
	EQ(system(arena_printf(&a, "cd %s; set -f; %s", dir, script)), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		try_row(dir, &rows[i], &a);
	EQ(system(arena_printf(&a, "rm -r %s", dir)), 0);
}
