/*
 * query.c - questions to a registry that need no image: which digest a name
 * stands for; see registry.h.
 */

#include "core/base/json.h"
#include "core/base/str.h"
#include "net/registry/registry_impl.h"
#include "net/registry/text.h"

static void
put_platform(struct json *w, const struct oci_platform *p)
{
	json_open(w, '{');
	json_put_str(w, "architecture", str_or(p->architecture, ""));
	json_put_str(w, "os", str_or(p->os, ""));
	if (!str_empty(p->os_version))
		json_put_str(w, "os.version", p->os_version);
	if (!str_empty(p->variant))
		json_put_str(w, "variant", p->variant);
	json_close(w, '}');
}

static void
put_platforms(struct json *w, const struct oci_index *index)
{
	for (uint32_t i = 0; i < index->manifests.count; i++)
		if (index->manifests.v[i].platform != NULL)
			put_platform(w, index->manifests.v[i].platform);
}

/* The configuration of a single image says which platform it is for. */
static int
read_platform(struct registry *r, const struct text *manifest,
	      struct oci_platform *ret, struct err *e)
{
	struct session_ask ask = { .what = "configuration" };
	struct oci_image image = { 0 };
	struct oci_manifest m;
	struct text config;
	int code = model_json_read_loose(&oci_manifest_type, manifest->p,
					 manifest->len, &r->a, &m, e);

	if (code == 0)
		code = descriptor_check(&m.config, e);
	if (code < 0)
		return code;
	ask.path = arena_printf(&r->a, "blobs/%s", m.config.digest);
	code = text_read(r, &ask, m.config.digest, &config, e);
	if (code == 0)
		code = model_json_read_loose(&oci_image_type, config.p,
					     config.len, &r->a, &image, e);
	if (code < 0)
		return err_wrap(e, code, "the image's configuration");
	*ret = (struct oci_platform){
		.architecture = image.architecture,
		.os = str_or(image.os, "linux"),
		.variant = image.variant,
	};
	return 0;
}

static int
find_digest(struct registry *r, struct buf *ret, struct err *e)
{
	const struct image_ref *ref = &r->ref;
	struct oci_platform own = { 0 };
	struct json w = { .out = ret };
	struct oci_index index = { 0 };
	struct text root = { 0 };
	int code = session_start(r, e);

	if (code == 0)
		code = manifest_read(r, str_or(ref->digest, ref->tag),
				     ref->digest, &root, &index, e);
	if (code == 0 && root.p != NULL && index.manifests.count == 0)
		code = read_platform(r, &root, &own, e);
	if (code < 0)
		return code;
	json_open(&w, '{');
	json_put_open(&w, "Descriptor", '{');
	json_put_str(&w, "mediaType", root.media_type);
	json_put_str(&w, "digest", root.digest);
	json_put_u64(&w, "size", root.len);
	json_close(&w, '}');
	json_put_open(&w, "Platforms", '[');
	if (index.manifests.count > 0)
		put_platforms(&w, &index);
	else if (root.p != NULL)
		put_platform(&w, &own);
	json_close(&w, ']');
	json_close(&w, '}');
	buf_putc(ret, '\n');
	return 0;
}

int
registry_ask(struct registry *r, struct buf *ret, struct err *e)
{
	int code = find_digest(r, ret, e);

	return code < 0 ? err_wrap(e, code, "cannot find %s in %s", r->image,
				   r->host)
			: 0;
}
