/* jws.c - see jws.h. */
#include "net/tls/jws.h"

#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/base/json.h"
#include "core/base/sha256.h"
#include "core/base/str.h"
#include "net/tls/cert_impl.h"

/* The thumbprint depends on this order, and on the absence of spaces. */
static void
put_public_key(const struct cert_key *k, struct buf *out)
{
	uint8_t point[DER_POINT_LEN];

	cert_key_point(k, point);
	buf_puts(out, "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"");
	base64_put_url(out, point + 1, CERT_KEY_LEN);
	buf_puts(out, "\",\"y\":\"");
	base64_put_url(out, point + 1 + CERT_KEY_LEN, CERT_KEY_LEN);
	buf_puts(out, "\"}");
}

static void
hash_of(const struct buf *text, uint8_t ret[SHA256_LEN])
{
	struct sha256 sha;

	sha256_init(&sha);
	sha256_put(&sha, text->p, text->len);
	sha256_get(&sha, ret);
}

void
jws_thumbprint(const struct cert_key *k, struct buf *out)
{
	owned(buf_fini) struct buf key = { 0 };
	uint8_t hash[SHA256_LEN];

	put_public_key(k, &key);
	hash_of(&key, hash);
	base64_put_url(out, hash, sizeof(hash));
}

/* Writes a JWS up to its signature, and the text that is to be signed. */
static void
begin(const struct buf *header, const struct buf *payload,
      struct buf *signed_text, struct buf *out)
{
	base64_put_url(signed_text, header->p, header->len);
	buf_printf(out, "{\"protected\":\"%s\",\"payload\":\"",
		   buf_cstr(signed_text));
	buf_putc(signed_text, '.');
	base64_put_url(signed_text, payload->p, payload->len);
	base64_put_url(out, payload->p, payload->len);
}

static void
end(const uint8_t *signature, size_t len, struct buf *out)
{
	buf_puts(out, "\",\"signature\":\"");
	base64_put_url(out, signature, len);
	buf_puts(out, "\"}");
}

static void
add_binding(const struct buf *key, const struct jws_request *r,
	    struct buf *payload)
{
	owned(buf_fini) struct buf header = { 0 }, text = { 0 };
	struct json w = { .out = &header };
	uint8_t mac[SHA256_LEN];
	br_hmac_key_context secret;
	br_hmac_context hmac;

	json_open(&w, '{');
	json_put_str(&w, "alg", "HS256");
	json_put_str(&w, "kid", r->eab_id);
	json_put_str(&w, "url", r->url);
	json_close(&w, '}');
	check(str_ends(buf_cstr(payload), "}"));
	payload->len--;
	buf_puts(payload, ",\"externalAccountBinding\":");
	begin(&header, key, &text, payload);
	br_hmac_key_init(&secret, &br_sha256_vtable, r->eab_key.p,
			 r->eab_key.len);
	br_hmac_init(&hmac, &secret, 0);
	br_hmac_update(&hmac, text.p, text.len);
	end(mac, br_hmac_out(&hmac, mac), payload);
	buf_putc(payload, '}');
}

static void
put_header(const char *key, const struct jws_request *r, struct buf *out)
{
	struct json w = { .out = out };

	json_open(&w, '{');
	json_put_str(&w, "alg", "ES256");
	json_put_str(&w, "nonce", r->nonce);
	json_put_str(&w, "url", r->url);
	if (str_empty(r->account_url)) {
		json_key(&w, "jwk");
		json_raw(&w, key);
	} else {
		json_put_str(&w, "kid", r->account_url);
	}
	json_close(&w, '}');
}

void
jws_sign(const struct cert_key *k, const struct jws_request *r, struct buf *out)
{
	owned(buf_fini) struct buf key = { 0 }, header = { 0 }, payload = { 0 },
				   text = { 0 };
	uint8_t hash[SHA256_LEN], signature[2 * CERT_KEY_LEN];
	br_ec_private_key private = cert_key_private(k);
	size_t len;

	put_public_key(k, &key);
	put_header(buf_cstr(&key), r, &header);
	buf_puts(&payload, str_or(r->payload, ""));
	if (!str_empty(r->eab_id))
		add_binding(&key, r, &payload);
	begin(&header, &payload, &text, out);
	hash_of(&text, hash);
	len = br_ecdsa_sign_raw_get_default()(br_ec_get_default(),
					      &br_sha256_vtable, hash, &private,
					      signature);
	check(len == sizeof(signature));
	end(signature, len, out);
}
