/* image_api.c - lists and inspects images for the API; see image.h. */
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/http_text.h"
#include "core/protocol/request.h"
#include "exec/archive/digest.h"
#include "exec/image/image_reply.h"
#include "exec/image/images.h"
#include "exec/image/name.h"
#include "exec/os/clock.h"

int
image_reply_error(struct buf *body, int code, const char *message)
{
	buf_clear(body);
	http_put_message(body, message);
	switch (code) {
	case -ENOENT:
		return 404;
	case -EINVAL:
		return 400;
	case -EBUSY:
		return 409;
	default: /* errno values, not one of our enums */
		return 500;
	}
}

static void
put_names(struct json *w, const char *key, const struct strings *names,
	  struct arena *a)
{
	json_put_open(w, key, '[');
	for (uint32_t i = 0; i < names->count; i++)
		json_str(w, name_familiar(names->v[i], a));
	json_close(w, ']');
}

static void
put_labels(struct json *w, const struct kvs *labels)
{
	json_key(w, "Labels");
	if (labels->count == 0) {
		json_nil(w);
		return;
	}
	kvs_json(w, labels);
}

/* ---- until ----------------------------------------------------------- */

int
image_read_until(const struct filters *f, int64_t *ret_ns, struct err *e)
{
	const struct strings *v = filters_get(f, "until");

	*ret_ns = INT64_MAX;
	if (v == NULL || v->count == 0 ||
	    time_parse_moment(v->v[0], clock_wall_ns(), ret_ns))
		return 0;
	return err_set(
		e, -EINVAL,
		"invalid filter: until=%s is neither a time nor a duration",
		v->v[0]);
}

/* ---- list ------------------------------------------------------------ */

struct list {
	struct images *im;
	struct arena *a;
	struct filters filters;
	int64_t before_ns, since_ns; /* 0: not given */
	int64_t until_ns;
};

static const char *const list_filters[] = { "reference", "label", "dangling",
					    "before",	 "since", "until",
					    NULL };

/* Matches patterns like "nginx*" or "nginx:1.*" with the name, with and without
 * its tag. */
static bool
matches_reference(const struct strings *patterns, const char *familiar,
		  struct arena *a)
{
	const char *colon = strrchr(familiar, ':'), *bare = familiar;

	if (colon != NULL && strchr(colon, '/') == NULL)
		bare = arena_strndup(a, familiar, (size_t)(colon - familiar));
	for (uint32_t i = 0; i < patterns->count; i++)
		if (fnmatch(patterns->v[i], familiar, FNM_PATHNAME) == 0 ||
		    fnmatch(patterns->v[i], bare, FNM_PATHNAME) == 0)
			return true;
	return false;
}

/* Returns the names that the filter reference lets through. */
static struct strings
select_names(struct list *l, const struct strings *names)
{
	const struct strings *patterns = filters_get(&l->filters, "reference");
	struct strings found = { 0 };

	if (patterns == NULL)
		return *names;
	for (uint32_t i = 0; i < names->count; i++)
		if (matches_reference(patterns,
				      name_familiar(names->v[i], l->a), l->a))
			strings_add(&found, l->a, names->v[i]);
	return found;
}

static bool
is_selected(struct list *l, const struct image_record *r)
{
	const struct strings *dangling = filters_get(&l->filters, "dangling");

	if (!filters_match_labels(&l->filters, "label", &r->labels))
		return false;
	if (l->before_ns != 0 && r->created >= l->before_ns)
		return false;
	if (l->since_ns != 0 && r->created <= l->since_ns)
		return false;
	if (r->created > l->until_ns)
		return false;
	if (dangling == NULL || dangling->count == 0)
		return true;
	return image_reply_bool(dangling->v[0]) == (r->tags.count == 0);
}

/* Reads the filter before=IMAGE or since=IMAGE: returns when that image was
 * created. */
static int
read_reference_time(struct list *l, const char *key, int64_t *ret,
		    struct err *e)
{
	const struct strings *v = filters_get(&l->filters, key);
	const struct image_record *r;
	int code;

	if (v == NULL || v->count == 0)
		return 0;
	code = images_resolve(l->im, v->v[0], l->a, &r, e);
	if (code == 0)
		*ret = r->created;
	return code;
}

static int
read_filters(struct list *l, const char *json, struct err *e)
{
	int r;

	l->until_ns = INT64_MAX;
	if (str_empty(json))
		return 0;
	r = filters_read(json, list_filters, l->a, &l->filters, e);
	if (r == 0)
		r = read_reference_time(l, "before", &l->before_ns, e);
	if (r == 0)
		r = read_reference_time(l, "since", &l->since_ns, e);
	if (r == 0)
		r = image_read_until(&l->filters, &l->until_ns, e);
	return r;
}

static int
newest_first(const void *x, const void *y)
{
	const struct image_record *a = *(const struct image_record *const *)x;
	const struct image_record *b = *(const struct image_record *const *)y;

	if (a->created != b->created)
		return a->created < b->created ? 1 : -1;
	return strcmp(a->id, b->id);
}

static void
put_summary(struct list *l, struct json *w, const struct image_record *r)
{
	struct strings tags = select_names(l, &r->tags);
	struct strings meant = select_names(l, &r->meant);

	if (!is_selected(l, r) ||
	    (filters_get(&l->filters, "reference") != NULL && tags.count == 0 &&
	     (r->tags.count > 0 || meant.count == 0)))
		return;
	json_open(w, '{');
	json_put_i64(w, "Containers", -1);
	json_put_i64(w, "Created", r->created / NS_PER_S);
	json_put_str(w, "Id", r->id);
	put_labels(w, &r->labels);
	json_put_str(w, "ParentId", "");
	put_names(w, "RepoDigests", &r->digests, l->a);
	put_names(w, "RepoTags", &tags, l->a);
	if (meant.count > 0)
		put_names(w, "PulledFor", &meant, l->a);
	json_put_i64(w, "SharedSize", -1);
	json_put_i64(w, "Size", r->size);
	json_close(w, '}');
}

/* all would include Docker's intermediate build images, which do not exist
 * here. */
int
images_api_list(struct images *im, const char *filters_json, bool all,
		struct buf *body)
{
	owned(arena_fini) struct arena a = { 0 };
	struct list l = { .im = im, .a = &a };
	size_t count = images_total(im);
	const struct image_record **sorted =
		arena_array(&a, count, sizeof(struct image_record *));
	struct json w = { .out = body };
	struct err e;
	int r = read_filters(&l, filters_json, &e);

	(void)all;
	if (r < 0)
		return image_reply_error(body, r, e.msg);
	for (size_t i = 0; i < count; i++)
		sorted[i] = images_at(im, i);
	qsort(sorted, count, sizeof(struct image_record *), newest_first);
	json_open(&w, '[');
	for (size_t i = 0; i < count; i++)
		put_summary(&l, &w, sorted[i]);
	json_close(&w, ']');
	buf_putc(body, '\n');
	return 200;
}

/* ---- inspect --------------------------------------------------------- */

static void
put_root(struct json *w, const struct image_record *r, struct arena *a)
{
	json_put_open(w, "RootFS", '{');
	json_put_str(w, "Type", "layers");
	json_put_open(w, "Layers", '[');
	for (uint32_t i = 0; i < r->layers.count; i++)
		json_str(w,
			 arena_printf(a, DIGEST_PREFIX "%s", r->layers.v[i]));
	json_close(w, ']');
	json_close(w, '}');
}

static void
put_config(struct json *w, const struct oci_config *c)
{
	owned(buf_fini) struct buf text = { 0 };

	model_json_write(&oci_config_type, c, &text);
	json_key(w, "Config");
	json_raw(w, buf_cstr(&text));
}

/* docker-compose 1 fails without it, and gives the volumes that it names to the
 * next container. */
static void
put_container_config(struct json *w, const struct oci_config *c)
{
	json_put_open(w, "ContainerConfig", '{');
	json_put_open(w, "Volumes", '{');
	for (uint32_t i = 0; i < c->volumes.count; i++) {
		json_key(w, c->volumes.v[i]);
		json_raw(w, "{}");
	}
	json_close(w, '}');
	json_close(w, '}');
}

static void
put_descriptor(struct json *w, const struct image_record *r)
{
	json_put_open(w, "Descriptor", '{');
	json_put_str(w, "mediaType", r->manifest_type);
	json_put_str(w, "digest", r->manifest_digest);
	json_put_i64(w, "size", r->manifest_size);
	json_close(w, '}');
}

static void
put_image(struct json *w, const struct image_record *r,
	  const struct oci_image *image, unsigned api_minor, struct arena *a)
{
	json_open(w, '{');
	json_put_str(w, "Id", r->id);
	put_names(w, "RepoTags", &r->tags, a);
	put_names(w, "RepoDigests", &r->digests, a);
	json_put_str(w, "Parent", "");
	json_put_str(w, "Comment", image->comment);
	json_put_time(w, "Created", r->created);
	json_put_str(w, "DockerVersion", "");
	json_put_str(w, "Author", image->author);
	put_config(w, &image->config);
	if (api_minor < 45)
		put_container_config(w, &image->config);
	json_put_str(w, "Architecture", r->architecture);
	if (!str_empty(image->variant))
		json_put_str(w, "Variant", image->variant);
	json_put_str(w, "Os", r->os);
	json_put_i64(w, "Size", r->size);
	json_key(w, "GraphDriver");
	json_raw(w, "{\"Data\":null,\"Name\":\"overlay2\"}");
	put_root(w, r, a);
	json_put_open(w, "Metadata", '{');
	json_put_time(w, "LastTagTime", r->tagged_at ?: TIME_ZERO);
	if (r->pulled_at != 0)
		json_put_time(w, "LastPullTime", r->pulled_at);
	if (!r->pulled && r->tagged_at != 0)
		json_put_bool(w, "Uploaded", true);
	json_close(w, '}');
	put_descriptor(w, r);
	json_close(w, '}');
}

int
images_api_inspect(struct images *im, const char *ref, unsigned api_minor,
		   struct buf *body)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_record *r;
	struct oci_image image;
	struct json w = { .out = body };
	struct err e;
	int code = images_resolve_pinned(im, ref, &a, &r, &e);

	if (code == 0)
		code = images_config(im, r, &a, &image, &e);
	if (code < 0)
		return image_reply_error(body, code, e.msg);
	put_image(&w, r, &image, api_minor, &a);
	buf_putc(body, '\n');
	return 200;
}

/* ---- distribution ---------------------------------------------------- */

/* Returns the digest of a manifest by which a service pins the image, or NULL.
 * Services created by 0.1.0 do, and another pin would replace their tasks. An
 * image that was loaded again may have had another manifest before. */
static const char *
former_pin(const struct image_record *r, const struct strings *in_use)
{
	if (in_use == NULL)
		return NULL;
	if (strings_has(in_use, r->manifest_digest))
		return r->manifest_digest;
	for (uint32_t i = 0; !r->pulled && i < r->digests.count; i++) {
		const char *at = strchr(r->digests.v[i], '@');

		if (at != NULL && strings_has(in_use, at + 1))
			return at + 1;
	}
	return NULL;
}

/*
 * Writes the digest that pins the image: that of its configuration, because it
 * does not depend on the form of the archive that the image was loaded from.
 * The manifest's digest does, because it covers the compressed layers. The
 * built-in image is pinned by its manifest, which all releases know.
 */
static void
put_pin(struct images *im, struct json *w, const struct image_record *r,
	const struct strings *in_use)
{
	char path[sizeof("blobs/sha256/") + DIGEST_HEX_LEN];
	struct image_record by_manifest = *r;
	struct stat st = { 0 };

	if (!builtin_is(im, r))
		by_manifest.manifest_digest = former_pin(r, in_use);
	if (by_manifest.manifest_digest != NULL) {
		put_descriptor(w, &by_manifest);
		return;
	}
	snprintf(path, sizeof(path), "blobs/sha256/%s", digest_hex_part(r->id));
	(void)fstatat(im->dir, path, &st, 0); /* on failure the size is 0 */
	json_put_open(w, "Descriptor", '{');
	json_put_str(w, "mediaType", OCI_MEDIA_CONFIG);
	json_put_str(w, "digest", r->id);
	json_put_i64(w, "size", st.st_size);
	json_close(w, '}');
}

enum image_origin
images_origin(struct images *im, const char *ref)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_record *r;
	struct err ignored;

	if (images_resolve(im, ref, &a, &r, &ignored) < 0)
		return IMAGE_ABSENT;
	return r->pulled ? IMAGE_PULLED : IMAGE_MADE;
}

/* Answers like a registry: with the digest that the name currently stands
 * for. */
int
images_api_distribution(struct images *im, const char *ref,
			const struct strings *in_use, struct buf *body)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_record *r;
	struct json w = { .out = body };
	struct err e;
	int code = images_resolve(im, ref, &a, &r, &e);

	if (code < 0)
		return image_reply_error(body, code, e.msg);
	json_open(&w, '{');
	put_pin(im, &w, r, in_use);
	json_put_open(&w, "Platforms", '[');
	json_open(&w, '{');
	json_put_str(&w, "architecture", r->architecture);
	json_put_str(&w, "os", r->os);
	if (!str_empty(r->variant))
		json_put_str(&w, "variant", r->variant);
	json_close(&w, '}');
	json_close(&w, ']');
	json_close(&w, '}');
	buf_putc(body, '\n');
	return 200;
}
