/* saved.c - see saved.h. DER is known by its first two elements. */
#include "net/tls/saved.h"

#include <errno.h>
#include <string.h>

#include "core/base/text.h"
#include "net/tls/der.h"
#include "net/tls/pem.h"

#define PKCS7 "PKCS#7"
#define ENCRYPTED "a key with a password"

struct format {
	const char *label; /* in PEM; NULL: it has to be converted */
	const char *name, *command;
};

static const struct format pkcs12 = { NULL, "PKCS#12", "pkcs12 -nodes" };

static const struct {
	int first, second;
	struct format format;
} shapes[] = {
	{ DER_SEQ, DER_SEQ, { .label = PEM_CERT } },
	{ DER_INT, DER_SEQ, { .label = "PRIVATE KEY" } },
	{ DER_INT, DER_INT, { .label = "RSA PRIVATE KEY" } },
	{ DER_INT, DER_OCTETS, { .label = "EC PRIVATE KEY" } },
	{ DER_SEQ, DER_OCTETS, { NULL, ENCRYPTED, "pkey" } },
	{ DER_OID,
	  DER_CONTEXT_IN,
	  { NULL, PKCS7, "pkcs7 -inform DER -print_certs" } },
};

static int
refuse(const char *path, const struct format *f, struct err *e)
{
	return err_set(e, -EINVAL,
		       "%.150s is %s: convert it with \"openssl %s -in %.150s "
		       "-out FILE\"",
		       path, f->name, f->command, path);
}

/* PKCS#12 begins with the version 3, and may have an indefinite length. */
static const struct format *
format_of(struct bytes file)
{
	struct bytes in, first, other;
	int tags[2];

	if (file.len > 5 && memcmp(file.p, "\x30\x80\x02\x01\x03", 5) == 0)
		return &pkcs12;
	if (!der_get(&file, DER_SEQ, &in) ||
	    !der_any(&in, &tags[0], &other, &first) ||
	    !der_any(&in, &tags[1], &other, &(struct bytes){ 0 }))
		return NULL;
	if (der_same(first, DER_ID("\x02\x01\x03")))
		return &pkcs12;
	for (size_t i = 0; i < ARRAY_LEN(shapes); i++)
		if (shapes[i].first == tags[0] && shapes[i].second == tags[1])
			return &shapes[i].format;
	return NULL;
}

/* One file may have several certificates, one after the other. */
static int
read_der(const char *path, struct bytes file, struct arena *a, const char **ret,
	 struct err *e)
{
	owned(buf_fini) struct buf pem = { .secret = true };
	const struct format *f;
	struct bytes in, whole;

	while ((f = format_of(file)) != NULL) {
		if (f->label == NULL)
			return refuse(path, f, e);
		if (der_get_whole(&file, DER_SEQ, &in, &whole))
			pem_put(f->label, whole.p, whole.len, &pem);
	}
	*ret = arena_strdup(a, buf_cstr(&pem));
	return 0;
}

int
saved_as_pem(const char *path, struct bytes file, struct arena *a,
	     const char **ret, struct err *e)
{
	char *text;

	if (format_of(file) != NULL)
		return read_der(path, file, a, ret, e);
	if (text_decode(path, (const char *)file.p, file.len, a, &text, e) < 0)
		return err_wrap(e, -EINVAL, "the file is not PEM or DER");
	if (strstr(text, "-----BEGIN") == NULL)
		return err_set(e, -EINVAL,
			       "%.150s is not PEM or DER: name the file of a "
			       "certificate or a key",
			       path);
	if (strstr(text, "-----BEGIN PKCS7") != NULL)
		return refuse(
			path,
			&(struct format){ NULL, PKCS7, "pkcs7 -print_certs" },
			e);
	if (strstr(text, "-----BEGIN ENCRYPTED") != NULL ||
	    strstr(text, "Proc-Type: 4,ENCRYPTED") != NULL)
		return refuse(path, &(struct format){ NULL, ENCRYPTED, "pkey" },
			      e);
	*ret = text;
	return 0;
}
