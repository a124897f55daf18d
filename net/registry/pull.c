/*
 * pull.c - asks the registry what an image consists of, and writes it as an
 * archive; see registry.h. The layers follow in pull_layers.c.
 */
#include "net/registry/registry.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/registry/answers.h"
#include "net/tls/cert_files.h"
#include "net/fetch/insecure.h"
#include "net/registry/mirror.h"
#include "net/registry/peer_source.h"
#include "net/registry/pull_impl.h"

#define LAYERS_MAX 512

/* ---- manifests and configurations ------------------------------------ */

/* The indexes of an image that are still to be read. */
struct nested {
	const struct oci_descriptor *v[OCI_INDEXES_MAX - 1];
	size_t count;
};

static void
add_nested(const struct oci_index *index, struct nested *n)
{
	for (uint32_t i = 0; i < index->manifests.count; i++) {
		const struct oci_descriptor *d = &index->manifests.v[i];

		if (oci_is_index(d) && n->count < ARRAY_LEN(n->v) &&
		    oci_platform_rank(d->platform, oci_architecture()) > 0)
			n->v[n->count++] = d;
	}
}

static int
read_described(struct registry *from, const struct oci_descriptor *d,
	       struct text *ret, struct oci_index *ret_index, struct err *e)
{
	int r = descriptor_check(d, e);

	return r < 0 ? r
		     : manifest_read(from, d->digest, d->digest, ret, ret_index,
				     e);
}

/* Reads the manifest for this host from an index, or from the indexes that it
 * names. */
static int
read_chosen(struct registry *from, struct oci_index index, struct parts *it,
	    struct err *e)
{
	const char *here = oci_architecture();
	const struct oci_descriptor *d;
	struct nested n = { 0 };
	int r;

	while ((d = platform_choose(&index, here)) == NULL) {
		add_nested(&index, &n);
		if (it->index_count == n.count)
			return err_set(e, -ENOENT,
				       "the image is not available for "
				       "linux/%s, only for: %s",
				       here, platform_list(&index, &from->a));
		r = read_described(from, n.v[it->index_count],
				   &it->indexes[it->index_count], &index, e);
		if (r < 0)
			return r;
		it->index_count++;
	}
	it->chosen = d->platform != NULL;
	r = read_described(from, d, &it->manifest, &index, e);
	if (r == 0 && index.manifests.count > 0)
		return err_set(
			e, -EPROTO,
			"its index calls %s an image, but that is another "
			"index",
			d->digest);
	return r;
}

/* ---- the archive ----------------------------------------------------- */

static int
put_text(struct pull *p, const char *name, const char *text, size_t len,
	 struct err *e)
{
	int r = output_file(&p->out, name, len, e);

	if (r == 0)
		r = output_piece(&p->out, text, len, e);
	return r < 0 ? r : output_file_end(&p->out, len, e);
}

/* Writes index.json, which gives the image its name. */
static int
put_index(struct pull *p, const struct text *root, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	const struct image_ref *ref = &p->r->ref;
	struct json w = { .out = &text };

	json_open(&w, '{');
	json_put_u64(&w, "schemaVersion", 2);
	json_put_open(&w, "manifests", '[');
	json_open(&w, '{');
	json_put_str(&w, "mediaType", root->media_type);
	json_put_str(&w, "digest", root->digest);
	json_put_u64(&w, "size", root->len);
	json_put_open(&w, "annotations", '{');
	json_put_str(&w, "io.containerd.image.name",
		     arena_printf(&p->r->a, "%s/%s%c%s", ref->domain, ref->path,
				  ref->digest != NULL ? '@' : ':',
				  str_or(ref->digest, ref->tag)));
	if (ref->digest != NULL && ref->tag != NULL)
		json_put_str(&w, "org.opencontainers.image.ref.name",
			     arena_printf(&p->r->a, "%s/%s:%s", ref->domain,
					  ref->path, ref->tag));
	if (p->loaded)
		json_put_str(&w, PULL_ANNOTATION_LOADED, "true");
	json_close(&w, '}');
	json_close(&w, '}');
	json_close(&w, ']');
	json_close(&w, '}');
	return put_text(p, "index.json", text.p, text.len, e);
}

/* ---- the image ------------------------------------------------------- */

/* An index is believed more than the configuration, in which cross-built images
 * often have the architecture of the builder. */
static bool
is_for_here(const struct parts *it)
{
	const struct oci_platform its = { it->image.architecture,
					  .os = "linux" };

	return it->chosen || str_empty(its.architecture) ||
	       oci_platform_rank(&its, oci_architecture()) > 0;
}

static int
read_config(struct registry *from, struct parts *it, struct err *e)
{
	const struct oci_descriptor *d = &it->m.config;
	struct session_ask ask = { .what = "configuration" };
	int r = descriptor_check(d, e);

	if (r < 0)
		return r;
	if (it->config_wanted != NULL && !str_eq(it->config_wanted, d->digest))
		return err_set(e, -ENOENT,
			       "the tag %s now points to another image, and %s "
			       "no longer exists",
			       str_or(from->ref.tag, ""), it->config_wanted);
	ask.path = arena_printf(&from->a, "blobs/%s", d->digest);
	r = text_read(from, &ask, d->digest, &it->config, e);
	if (r < 0)
		return err_wrap(e, r, "the image's configuration");
	r = model_json_read_loose(&oci_image_type, it->config.p, it->config.len,
				  &from->a, &it->image, e);
	if (r < 0)
		return err_wrap(e, -EPROTO, "the image's configuration");
	/* Another node may have the image for its own architecture. A registry
	 * has only this one, which may be marked wrongly, or run emulated. */
	if (!str_eq(str_or(it->image.os, "linux"), "linux") ||
	    (from->is_node && !is_for_here(it)))
		return err_set(e, -ENOENT,
			       "the image is for %.20s/%.20s, not for linux/%s",
			       str_or(it->image.os, "linux"),
			       str_or(it->image.architecture, ""),
			       oci_architecture());
	return 0;
}

/*
 * Services are pinned by the digest of the image's configuration. No registry
 * looks that up, but nodes do.
 */
static int
read_root(struct registry *from, struct parts *it, struct oci_index *index,
	  struct err *e)
{
	const struct image_ref *ref = &from->ref;
	const char *wanted = str_or(ref->digest, ref->tag);
	int r = manifest_read(from, wanted, from->is_node ? NULL : ref->digest,
			      &it->root, index, e);

	if (ref->digest == NULL)
		return r;
	if (r == 0 && !str_eq(it->root.digest, ref->digest))
		it->config_wanted = ref->digest;
	if (r != -ENOENT || from->is_node || ref->tag == NULL)
		return r;
	it->config_wanted = ref->digest;
	return manifest_read(from, ref->tag, NULL, &it->root, index, e);
}

int
parts_read(struct registry *from, struct parts *it, struct err *e)
{
	struct oci_index index;
	int r = read_root(from, it, &index, e);

	it->manifest = it->root;
	if (r == 0 && index.manifests.count > 0)
		r = read_chosen(from, index, it, e);
	if (r == 0)
		r = model_json_read_loose(&oci_manifest_type, it->manifest.p,
					  it->manifest.len, &from->a, &it->m,
					  e);
	if (r < 0)
		return r;
	if (!oci_is_config(&it->m.config))
		return err_set(
			e, -EPROTO,
			"it is not a container image, but an artifact of the "
			"type %s",
			answer_printable(it->m.config.media_type, &from->a));
	if (it->m.layers.count > LAYERS_MAX)
		return err_set(e, -EFBIG,
			       "the image has more than the %d layers that are "
			       "allowed",
			       LAYERS_MAX);
	for (uint32_t i = 0; r == 0 && i < it->m.layers.count; i++)
		r = descriptor_check(&it->m.layers.v[i], e);
	return r < 0 ? r : read_config(from, it, e);
}

static int
put_parts(struct pull *p, const struct parts *it, struct err *e)
{
	int r = put_index(p, &it->root, e);

	if (r == 0)
		r = put_text(p, pull_blob_name(p, it->root.digest), it->root.p,
			     it->root.len, e);
	for (size_t i = 0; r == 0 && i < it->index_count; i++)
		r = put_text(p, pull_blob_name(p, it->indexes[i].digest),
			     it->indexes[i].p, it->indexes[i].len, e);
	if (r == 0 && !str_eq(it->root.digest, it->manifest.digest))
		r = put_text(p, pull_blob_name(p, it->manifest.digest),
			     it->manifest.p, it->manifest.len, e);
	if (r == 0)
		r = put_text(p, pull_blob_name(p, it->config.digest),
			     it->config.p, it->config.len, e);
	return r;
}

/* Tasks run what other nodes run, and need no registry for that. A user who
 * pulls a tag wants what the registry has now. */
static int
find_parts(struct pull *p, struct parts *ret, struct err *e)
{
	struct err ignored;
	int r = p->r->for_task ? peer_pull_parts(p, SHARE_IMAGE, ret, e) : 1;

	if (r != 1)
		return r;
	r = pull_start(p, e);
	if (r == 0)
		r = parts_read(p->r, ret, e);
	if (r == 0)
		return peer_pull_find_layers(p, ret, e);
	if (r != -ECANCELED && !str_empty(p->keeper))
		return err_wrap(
			e, r,
			"node %.64s cannot share this image, because it was "
			"loaded by swarm 0.1.0: load it there again. Its "
			"registry does not provide it either",
			answer_printable(p->keeper, &p->r->a));
	if (r == -ECANCELED || p->r->for_task ||
	    peer_pull_parts(p, SHARE_HOLDERS, ret, &ignored) != 0)
		return r;
	/* Another node's copy of a registry's tag may be outdated. */
	return p->loaded || p->r->ref.digest != NULL ? 0 : r;
}

static int
pull(struct pull *p, struct err *e)
{
	struct registry *r = p->r;
	struct parts it = { 0 };
	int code = find_parts(p, &it, e);

	if (code < 0)
		return code;
	output_status(&p->out, str_or(r->ref.digest, r->ref.tag),
		      arena_printf(&r->a, "Pulling from %s",
				   str_starts(r->ref.path, "library/")
					   ? r->ref.path + strlen("library/")
					   : r->ref.path));
	if (!is_for_here(&it))
		output_status(
			&p->out, NULL,
			arena_printf(
				&r->a,
				"WARNING: the image is marked as for "
				"linux/%s, and may not run on linux/%s",
				answer_printable(it.image.architecture, &r->a),
				oci_architecture()));
	code = put_parts(p, &it, e);
	return code < 0 ? code : pull_layers(p, &it, e);
}

/* ---- the interface --------------------------------------------------- */

static int
read_order(struct registry *r, const struct pull_order *o, struct err *e)
{
	int code;

	if (!str_empty(o->server)) {
		r->is_login = true;
		r->host = r->image = registry_host(o->server, &r->a);
		r->probes = o->probes;
		return 0;
	}
	code = image_ref_parse(str_or(o->image, ""), &r->a, &r->ref, e);
	if (code == 0 && r->ref.digest != NULL && !sha256_hex(r->ref.digest))
		code = err_set(e, -EINVAL,
			       "the digest \"%.80s\" is not a SHA-256 digest",
			       r->ref.digest);
	if (code < 0)
		return code;
	r->host = r->ref.domain;
	r->image = image_ref_familiar(&r->ref, &r->a, true);
	r->for_task = o->for_task;
	text_know(r, &o->known);
	r->expected = arena_strdup(&r->a, str_or(o->expected, ""));
	return o->node != NULL ? peer_source_open(o->node, r, &r->peers, e) : 0;
}

int
registry_read_certs(struct registry *r, const struct registry_hosts *hosts,
		    struct err *e)
{
	struct authorities *t = &r->dial.authorities;
	const char *pem = kvs_get(&hosts->authorities, r->host);
	int code = authorities_add(t, str_or(pem, ""), e);

	if (code < 0)
		return err_wrap(e, code, "the cluster's CA for %s", r->host);
	code = cert_files_open(r->host, t, &r->identity, e);
	if (r->identity.count > 0)
		r->dial.identity = &r->identity;
	r->dial.registry = r->host;
	return code;
}

static void
registry_free(struct registry *r)
{
	peer_source_close(r->peers);
	mirrors_close(r);
	authorities_close(&r->dial.authorities);
	client_cert_close(&r->identity);
	resolve_close(&r->dial.files);
	arena_wipe(&r->a);
	mem_free(r);
}

struct registry_ways
registry_ways_of(const struct registry_hosts *hosts, struct arena *a)
{
	const struct proxy_variables v = proxy_environment();

	return (struct registry_ways){
		.hosts = hosts,
		.http_proxy = proxy_shown(str_or(v.http, ""), a),
		.https_proxy = proxy_shown(str_or(v.https, ""), a),
		.no_proxy = str_or(v.none, ""),
	};
}

static int
read_proxies(struct registry *r, struct err *e)
{
	const struct proxy_variables v = proxy_environment();

	r->dial.proxies = &r->proxies;
	return proxies_read(&v, &r->a, &r->proxies, e);
}

int
registry_hosts_check(const struct registry_hosts *h, struct err *e)
{
	int code = mirrors_check(&h->mirrors, e);

	return code < 0 ? code : insecure_check(&h->insecure, e);
}

bool
registry_is_login(const struct registry *r)
{
	return r->is_login;
}

int
registry_open(const struct pull_order *order, int stop_fd,
	      struct registry **ret, struct err *e)
{
	struct registry *r = mem_new(sizeof(*r));
	struct registry_logins logins;
	struct pull_order o;
	int code;

	arena_init(&r->a);
	r->dial.stop_fd = stop_fd;
	resolve_open(&r->dial.files);
	model_copy(&pull_order_type, order, &r->a, &o);
	code = read_order(r, &o, e);
	if (code == 0)
		code = registry_read_certs(r, &o.hosts, e);
	if (code == 0)
		code = read_proxies(r, e);
	if (code == 0) {
		/* As with Docker, logins that cannot be read count as none. */
		registry_logins_read(o.auth, &r->a, &logins);
		auth_take(r, &logins);
		r->insecure = o.hosts.insecure;
		r->dial.insecure = &r->insecure;
		if (str_eq(r->host, "docker.io") && !r->is_login)
			code = mirrors_open(r, &o.hosts, &logins, e);
	}
	if (code < 0) {
		registry_free(r);
		return code;
	}
	*ret = r;
	return 0;
}

int
registry_pull(struct registry *r, const struct strings *have,
	      const int archive_fds[REGISTRY_PIPES], int report_fd,
	      struct err *e)
{
	struct pull p = {
		.r = r,
		.have = have,
		.archive_fds = archive_fds,
		.out = { .archive_fd = archive_fds[0], .report_fd = report_fd },
	};
	int code = pull(&p, e);

	return code < 0 ? err_wrap(e, code, "cannot pull %s from %s", r->image,
				   r->host)
			: 0;
}
