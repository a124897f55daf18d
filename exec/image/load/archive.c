/*
 * archive.c - plans the loading of an image archive; see archive.h. Archives of
 * recent versions of docker save are OCI layouts, too. Then manifest.json gives
 * the images and their names, and index.json the original manifest of each, so
 * that the image keeps the digest it has in the registry.
 */
#include "exec/image/load/archive.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/image/index.h"
#include "exec/image/name.h"
#include "exec/image/load/spool.h"

#define ANNOTATION_NAME "io.containerd.image.name"
#define ANNOTATION_REF "org.opencontainers.image.ref.name"

/* A manifest that an index refers to and that is in the archive. */
struct candidate {
	const struct oci_descriptor *d;
	const char *name;		 /* full name, or NULL */
	const char *repo_digest, *meant; /* as in struct image_plan */
	bool pulled;
	const char *text;
	size_t len;
	struct oci_manifest manifest;
	const char *index; /* that names it, if it is no index.json; or NULL */
	size_t index_len;
};

struct planner {
	const struct spool *s;
	struct arena *a;
	/* "", or "dir/" if everything is in one directory. */
	const char *prefix;
	/* From the archive's file name: nginx of nginx.tar; or NULL. */
	const char *name;
	bool restores;
	bool pulled;
	struct candidate *candidates;
	size_t candidate_count;
	size_t text_bytes; /* read so far, over all manifests */
	struct archive_plan plan;
};

/* Returns the NUL-terminated text of a member, in the arena. */
static int
text_of(struct planner *p, const struct member *m, const char **ret,
	size_t *ret_len, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	int r = spool_text(p->s, m, &text, e);

	if (r < 0)
		return r;
	p->text_bytes += text.len;
	if (p->text_bytes > ARCHIVE_TEXT_MAX)
		return err_set(e, -EFBIG,
			       "the archive's manifests are longer "
			       "than the %u bytes that are allowed",
			       ARCHIVE_TEXT_MAX);
	*ret_len = text.len;
	*ret = arena_strndup(p->a, buf_cstr(&text), text.len);
	return 0;
}

static int
read_json(struct planner *p, const struct member *m, const struct type *t,
	  void *ret, struct err *e)
{
	const char *text;
	size_t len;
	int r = text_of(p, m, &text, &len, e);

	if (r == 0)
		r = model_json_read_loose(t, text, len, p->a, ret, e);
	return r < 0 ? err_wrap(e, r, "\"%.100s\" of the archive", m->name) : 0;
}

/*
 * Finds the blob of a descriptor; *ret is NULL if it is not in the archive.
 * Compares the hash again, because a link with the blob's name was not checked
 * yet. That proves the content, so the size is not compared: some tools wrote
 * wrong sizes into indexes.
 */
static int
find_blob(struct planner *p, const struct oci_descriptor *d,
	  const struct member **ret, struct err *e)
{
	const char *hex = digest_hex_part(d->digest);
	const struct member *m;

	if (hex == NULL)
		return err_set(e, -EPROTO,
			       "the digest \"%.80s\" is not a SHA-256 digest",
			       str_or(d->digest, ""));
	m = spool_findf(p->s, "%sblobs/sha256/%s", p->prefix, hex);
	if (m != NULL && strcmp(m->hex, hex) != 0)
		return err_set(e, -EPROTO,
			       "the blob sha256:%s is damaged: its content is "
			       "sha256:%s",
			       hex, m->hex);
	*ret = m;
	return 0;
}

static int
need_blob(struct planner *p, const struct oci_descriptor *d, const char *what,
	  const struct member **ret, struct err *e)
{
	int r = find_blob(p, d, ret, e);

	if (r == 0 && *ret == NULL)
		return err_set(
			e, -ENOENT,
			"the archive is incomplete: the %s %s is missing", what,
			d->digest);
	return r;
}

/* ---- index.json ------------------------------------------------------ */

/* An image without a platform counts as one for this host. */
static unsigned
rank_of(const struct oci_descriptor *d)
{
	const struct oci_platform here = { oci_architecture(), .os = "linux" };

	return oci_platform_rank(d->platform != NULL ? d->platform : &here,
				 here.architecture);
}

/* Returns the full name, or NULL if name is invalid or has no tag. */
static const char *
full_name(struct planner *p, const char *name)
{
	struct image_ref ref;
	struct err ignored;

	if (image_ref_parse(name, p->a, &ref, &ignored) < 0 || ref.tag == NULL)
		return NULL;
	return name_tagged(&ref, p->a);
}

/*
 * Names an image that has only a tag: after the layout's directory in the
 * archive, or after the archive. Without either, a string that cannot be a
 * version is taken as the repository.
 */
static const char *
tag_name(struct planner *p, const char *tag)
{
	size_t len = strlen(p->prefix);
	const char *name = NULL;

	if (len > 0)
		name = full_name(p, arena_printf(p->a, "%.*s:%s", (int)len - 1,
						 p->prefix, tag));
	if (name == NULL && !str_empty(p->name))
		name = full_name(p, arena_printf(p->a, "%s:%s", p->name, tag));
	if (name == NULL && !str_eq(tag, "latest") &&
	    (*tag < '0' || *tag > '9'))
		name = full_name(p, tag);
	return name;
}

/*
 * Returns the full name of an image in an index, or NULL. The annotation of
 * containerd is a whole name; that of OCI is often only a tag, for example when
 * umoci wrote it.
 */
static const char *
annotated_name(struct planner *p, const struct kvs *annotations)
{
	const char *name = kvs_get(annotations, ANNOTATION_NAME);
	const char *tag = kvs_get(annotations, ANNOTATION_REF);

	if (!str_empty(name))
		return full_name(p, name);
	if (str_empty(tag))
		return NULL;
	return strpbrk(tag, ":/@") != NULL ? full_name(p, tag)
					   : tag_name(p, tag);
}

static int
add_candidate(struct planner *p, const struct oci_descriptor *d,
	      const char *name, struct err *e)
{
	struct candidate c = { .d = d, .name = name };
	const struct member *m;
	int r = find_blob(p, d, &m, e);

	if (r < 0 || m == NULL)
		return r;
	if (p->candidate_count == ARCHIVE_IMAGES_MAX)
		return err_set(e, -EFBIG,
			       "the archive has more than the %d "
			       "images that are allowed",
			       ARCHIVE_IMAGES_MAX);
	r = text_of(p, m, &c.text, &c.len, e);
	if (r == 0)
		r = read_json(p, m, &oci_manifest_type, &c.manifest, e);
	if (r == 0)
		p->candidates[p->candidate_count++] = c;
	return r;
}

/* The search for one image in an index, and in the indexes that it names. */
struct nest {
	const struct member *indexes[OCI_INDEXES_MAX];
	size_t count;
	const struct oci_descriptor *best;
};

static int
search_index(struct planner *p, const struct member *from, struct nest *n,
	     struct err *e)
{
	struct oci_index index;
	int r = read_json(p, from, &oci_index_type, &index, e);

	for (uint32_t i = 0; r == 0 && i < index.manifests.count; i++) {
		const struct oci_descriptor *it = &index.manifests.v[i];
		const struct member *m = NULL;

		if (oci_is_image(it) || oci_is_index(it))
			r = find_blob(p, it, &m, e);
		if (m == NULL)
			continue;
		if (oci_is_index(it) && n->count < OCI_INDEXES_MAX)
			n->indexes[n->count++] = m;
		if (oci_is_image(it) &&
		    (n->best == NULL || rank_of(it) > rank_of(n->best)))
			n->best = it;
	}
	return r;
}

/* From a multi-platform index, adds the image for this host. */
static int
add_nested(struct planner *p, const struct oci_descriptor *d, const char *name,
	   struct err *e)
{
	struct candidate *c = &p->candidates[p->candidate_count];
	struct nest n = { .count = 1 };
	int r = find_blob(p, d, &n.indexes[0], e);

	for (size_t i = 0; r == 0 && i < n.count && n.indexes[i] != NULL; i++)
		r = search_index(p, n.indexes[i], &n, e);
	if (r < 0 || n.best == NULL)
		return r;
	r = add_candidate(p, n.best, name, e);
	return r < 0 ? r
		     : text_of(p, n.indexes[0], &c->index, &c->index_len, e);
}

/* Gives the candidates from number begin on the NAME@DIGEST that they have in
 * the registry. */
static int
set_repo_digest(struct planner *p, const struct oci_descriptor *d, size_t begin,
		struct err *e)
{
	const char *name = kvs_get(&d->annotations, ANNOTATION_NAME);
	const char *meant = kvs_get(&d->annotations, ANNOTATION_REF);
	struct image_ref ref;
	int r = image_ref_parse(str_or(name, ""), p->a, &ref, e);

	for (size_t i = begin; r == 0 && i < p->candidate_count; i++) {
		p->candidates[i].repo_digest =
			name_digested(&ref, d->digest, p->a);
		p->candidates[i].meant = full_name(p, str_or(meant, ""));
		p->candidates[i].pulled =
			kvs_get(&d->annotations, PULL_ANNOTATION_LOADED) ==
			NULL;
	}
	return r;
}

static int
read_index(struct planner *p, const struct member *m, struct err *e)
{
	struct oci_index *index = arena_alloc(p->a, sizeof(*index));
	int r = read_json(p, m, &oci_index_type, index, e);

	p->candidates =
		arena_array(p->a, ARCHIVE_IMAGES_MAX, sizeof(*p->candidates));
	for (uint32_t i = 0; r == 0 && i < index->manifests.count; i++) {
		const struct oci_descriptor *d = &index->manifests.v[i];
		const char *name = annotated_name(p, &d->annotations);
		size_t begin = p->candidate_count;

		if (oci_is_index(d))
			r = add_nested(p, d, name, e);
		else if (oci_is_image(d))
			r = add_candidate(p, d, name, e);
		if (r == 0 && p->pulled)
			r = set_repo_digest(p, d, begin, e);
	}
	return r;
}

/* ---- plans ----------------------------------------------------------- */

static struct image_plan *
find_plan(struct planner *p, const char *id)
{
	for (size_t i = 0; i < p->plan.count; i++)
		if (str_eq(p->plan.images[i].id, id))
			return &p->plan.images[i];
	return NULL;
}

static int
check_image(const struct image_plan *it, size_t layer_count, struct err *e)
{
	const struct strings *ids = &it->image.rootfs.diff_ids;

	if (!str_empty(it->image.os) && !str_eq(it->image.os, "linux"))
		return err_set(e, -EINVAL,
			       "the image is for %.40s, not for "
			       "linux",
			       it->image.os);
	if (ids->count != layer_count)
		return err_set(e, -EPROTO,
			       "the image has %zu layers, but its "
			       "configuration lists %u",
			       layer_count, ids->count);
	if (ids->count > ARCHIVE_LAYERS_MAX)
		return err_set(e, -EFBIG,
			       "the image has more than the %d "
			       "layers that are allowed",
			       ARCHIVE_LAYERS_MAX);
	for (uint32_t i = 0; i < ids->count; i++)
		if (digest_hex_part(ids->v[i]) == NULL)
			return err_set(e, -EPROTO,
				       "the layer id \"%.80s\" is not a "
				       "sha256 digest",
				       ids->v[i]);
	return 0;
}

/* Returns the plan for the config m, creating it if necessary. */
static int
start_plan(struct planner *p, const struct member *m, size_t layer_count,
	   struct image_plan **ret, struct err *e)
{
	struct image_plan it = { .config = m };
	int r;

	it.id = arena_printf(p->a, DIGEST_PREFIX "%s", m->hex);
	*ret = find_plan(p, it.id);
	if (*ret != NULL)
		return check_image(*ret, layer_count, e);
	if (p->plan.count == ARCHIVE_IMAGES_MAX)
		return err_set(e, -EFBIG,
			       "the archive has more than the %d "
			       "images that are allowed",
			       ARCHIVE_IMAGES_MAX);
	r = text_of(p, m, &it.config_text, &it.config_len, e);
	if (r == 0)
		r = read_json(p, m, &oci_image_type, &it.image, e);
	if (r == 0)
		r = check_image(&it, layer_count, e);
	if (r < 0)
		return r;
	it.layers = arena_array(p->a, layer_count, sizeof(struct member *));
	*ret = &p->plan.images[p->plan.count++];
	**ret = it;
	return 0;
}

/* A pulled layer may come from another node, as it was before it was
 * compressed, and under any name. Or it is missing. */
static int
find_layer(struct planner *p, const struct oci_descriptor *d,
	   const char *diff_id, const struct member **ret, struct err *e)
{
	int r = find_blob(p, d, ret, e);

	if (r == 0 && *ret == NULL)
		*ret = spool_hashed(p->s, digest_hex_part(diff_id));
	return r;
}

static int
plan_candidate(struct planner *p, const struct candidate *c, struct err *e)
{
	const struct oci_manifest *man = &c->manifest;
	const struct member *m;
	struct image_plan *it = NULL;
	int r;

	if (!oci_is_config(&man->config))
		return 0;
	r = need_blob(p, &man->config, "configuration", &m, e);
	if (r == 0)
		r = start_plan(p, m, man->layers.count, &it, e);
	for (uint32_t i = 0; r == 0 && i < man->layers.count; i++)
		r = p->pulled ? find_layer(p, &man->layers.v[i],
					   it->image.rootfs.diff_ids.v[i],
					   &it->layers[i], e)
			      : need_blob(p, &man->layers.v[i], "layer",
					  &it->layers[i], e);
	if (r < 0)
		return r;
	check(it != NULL);
	/* Cross-built images often have the builder's in the configuration. */
	if (c->d->platform != NULL && !str_empty(c->d->platform->architecture))
		it->image.architecture =
			arch_name(c->d->platform->architecture);
	if (c->name != NULL)
		strings_add(&it->names, p->a, c->name);
	it->repo_digest = c->repo_digest;
	it->meant = c->meant;
	it->pulled = c->pulled;
	it->blobs = man->layers.v;
	it->index = c->index;
	it->index_len = c->index_len;
	archive_set_manifest(
		p->a, it,
		str_or(man->media_type,
		       str_or(c->d->media_type, OCI_MEDIA_MANIFEST)),
		c->text, c->len);
	return 0;
}

/* Returns whether another image with the same name suits this host better. */
static bool
has_better(const struct planner *p, const struct candidate *c)
{
	for (size_t i = 0; i < p->candidate_count; i++)
		if (str_eq(p->candidates[i].name, c->name) &&
		    rank_of(p->candidates[i].d) > rank_of(c->d))
			return true;
	return false;
}

static int
plan_layout(struct planner *p, struct err *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < p->candidate_count; i++)
		if (!has_better(p, &p->candidates[i]))
			r = plan_candidate(p, &p->candidates[i], e);
	return r;
}

/* ---- manifest.json --------------------------------------------------- */

/* Reads a manifest of the image, other than the one that saving has written. */
static int
read_original(struct planner *p, const char *digest, const char *id,
	      struct candidate *ret, struct err *e)
{
	const struct member *m;
	int r = need_blob(p, &(struct oci_descriptor){ .digest = digest },
			  "manifest", &m, e);

	if (r == 0)
		r = read_json(p, m, &oci_manifest_type, &ret->manifest, e);
	if (r != 0)
		return r;
	if (!str_eq(ret->manifest.config.digest, id))
		return err_set(
			e, -EPROTO,
			"the manifest %s describes another image than %s",
			digest, id);
	return text_of(p, m, &ret->text, &ret->len, e);
}

static void
use_manifest(struct planner *p, const struct candidate *c,
	     struct image_plan *it)
{
	archive_set_manifest(p->a, it,
			     str_or(c->manifest.media_type, OCI_MEDIA_MANIFEST),
			     c->text, c->len);
}

/* Gives the image the digest of its original manifest, if the archive has it;
 * see OCI_ANNOTATION_PINNED. */
static int
find_pinned(struct planner *p, const struct candidate *c, struct image_plan *it,
	    struct err *e)
{
	const char *name = kvs_get(&c->d->annotations, OCI_ANNOTATION_PINNED);
	struct candidate original = { 0 };
	struct image_ref ref;
	int r;

	if (name == NULL)
		return 0;
	r = image_ref_parse(name, p->a, &ref, e)
		    ?: read_original(p, ref.digest, it->id, &original, e);
	if (r != 0)
		return r;
	it->repo_digest = name_digested(&ref, ref.digest, p->a);
	it->index = original.text;
	it->index_len = original.len;
	return 0;
}

/* Makes the image what it was after its pull, so that its tag still follows the
 * registry; see OCI_ANNOTATION_PULLED. */
static int
find_pulled(struct planner *p, const struct kvs *notes, struct image_plan *it,
	    struct err *e)
{
	const char *manifest = kvs_get(notes, OCI_ANNOTATION_PULLED_MANIFEST);
	const struct member *index = NULL;
	struct candidate original = { 0 };
	struct image_ref ref;
	int r = image_ref_parse(kvs_get(notes, OCI_ANNOTATION_PULLED), p->a,
				&ref, e);

	if (r == 0)
		r = find_blob(p,
			      &(struct oci_descriptor){ .digest = ref.digest },
			      &index, e);
	if (r == 0 && manifest != NULL)
		r = read_original(p, manifest, it->id, &original, e);
	if (r != 0)
		return r;
	if (manifest != NULL)
		use_manifest(p, &original, it);
	it->pulled = true;
	it->repo_digest = name_digested(&ref, ref.digest, p->a);
	return index != NULL ? text_of(p, index, &it->index, &it->index_len, e)
			     : 0;
}

static int
find_manifest(struct planner *p, struct image_plan *it, struct err *e)
{
	for (size_t i = 0; i < p->candidate_count; i++) {
		const struct candidate *c = &p->candidates[i];

		if (!str_eq(c->manifest.config.digest, it->id))
			continue;
		use_manifest(p, c, it);
		if (p->restores &&
		    kvs_get(&c->d->annotations, OCI_ANNOTATION_PULLED) != NULL)
			return find_pulled(p, &c->d->annotations, it, e);
		return find_pinned(p, c, it, e);
	}
	archive_make_manifest(it, p->a);
	return 0;
}

/* If the name contains a digest ("HEX.json", "blobs/sha256/HEX"), checks it. */
static int
check_config_name(const char *name, const struct member *m, struct err *e)
{
	const char *slash = strrchr(name, '/');
	const char *base = slash != NULL ? slash + 1 : name;
	size_t len = strcspn(base, ".");
	char hex[DIGEST_HEX_LEN + 1];

	if (len != DIGEST_HEX_LEN)
		return 0;
	memcpy(hex, base, len);
	hex[len] = '\0';
	if (!digest_is_hex(hex) || strcmp(hex, m->hex) == 0)
		return 0;
	return err_set(e, -EPROTO,
		       "the configuration sha256:%s is damaged: its content "
		       "is sha256:%s",
		       hex, m->hex);
}

static int
find_named(struct planner *p, const char *name, const struct member **ret,
	   struct err *e)
{
	*ret = spool_findf(p->s, "%s%s", p->prefix, str_or(name, ""));
	if (*ret == NULL)
		return err_set(
			e, -ENOENT,
			"the archive is incomplete: \"%.100s\" is missing",
			str_or(name, ""));
	return 0;
}

/* As with Docker, an archive may omit a layer that this host has. Its member
 * has no contents, and only serves the manifest. */
static int
find_named_layer(struct planner *p, const char *name, const char *diff_id,
		 const struct member **ret, struct err *e)
{
	const char *hex = digest_hex_part(diff_id);
	int r = find_named(p, name, ret, e);
	struct member m = { .name = name };

	if (r == 0 || p->s->known == NULL)
		return r;
	m.size = p->s->known(p->s->ctx, hex);
	if (m.size == 0)
		return r;
	memcpy(m.hex, hex, sizeof(m.hex));
	*ret = arena_dup(p->a, &m, sizeof(m));
	return 0;
}

static int
add_tag(struct planner *p, struct image_plan *it, const char *tag,
	struct err *e)
{
	struct image_ref ref;
	int r = image_ref_parse(tag, p->a, &ref, e);

	if (r < 0)
		return err_wrap(e, r, "a name in manifest.json");
	if (ref.tag != NULL)
		strings_add(&it->names, p->a, name_tagged(&ref, p->a));
	return 0;
}

static int
plan_docker(struct planner *p, const struct docker_manifest *d, struct err *e)
{
	const struct member *m;
	struct image_plan *it;
	int r = find_named(p, d->config, &m, e);

	if (r == 0)
		r = check_config_name(d->config, m, e);
	if (r == 0)
		r = start_plan(p, m, d->layers.count, &it, e);
	for (uint32_t i = 0; r == 0 && i < d->layers.count; i++)
		r = find_named_layer(p, d->layers.v[i],
				     it->image.rootfs.diff_ids.v[i],
				     &it->layers[i], e);
	for (uint32_t i = 0; r == 0 && i < d->repo_tags.count; i++)
		r = add_tag(p, it, d->repo_tags.v[i], e);
	return r == 0 ? find_manifest(p, it, e) : r;
}

static int
plan_dockers(struct planner *p, const struct member *m, struct err *e)
{
	struct docker_manifests list = { 0 };
	const char *text;
	size_t len;
	int r = text_of(p, m, &text, &len, e);

	if (r == 0)
		r = model_json_read_list(&docker_manifest_type, text, len, p->a,
					 &list, e);
	if (r < 0)
		return err_wrap(e, r, "manifest.json of the archive");
	for (uint32_t i = 0; r == 0 && i < list.count; i++)
		r = plan_docker(p, &list.v[i], e);
	return r;
}

/* ---- the whole archive ----------------------------------------------- */

static bool
is_table_of_contents(const char *name)
{
	return str_eq(name, "manifest.json") || str_eq(name, "index.json");
}

/* Finds the common directory of an archive made with "tar c nginx/". */
static int
find_prefix(struct planner *p, struct err *e)
{
	const char *found = NULL;

	for (size_t i = 0; i < p->s->count; i++) {
		const char *name = p->s->members[i].name;
		const char *slash = strchr(name, '/');

		if (is_table_of_contents(name)) {
			p->prefix = "";
			return 0;
		}
		if (slash == NULL || !is_table_of_contents(slash + 1))
			continue;
		if (found != NULL &&
		    strncmp(found, name, (size_t)(slash + 1 - name)) != 0)
			return err_set(e, -EINVAL,
				       "the archive contains more than one "
				       "image layout");
		found = arena_strndup(p->a, name, (size_t)(slash + 1 - name));
	}
	if (found == NULL)
		return err_set(e, -EINVAL,
			       "this is not an image archive: it has neither a "
			       "manifest.json, as docker save writes it, nor "
			       "an OCI layout's index.json");
	p->prefix = found;
	return 0;
}

static int
plan_archive(struct planner *p, struct archive_plan *ret, struct err *e)
{
	const struct member *index, *manifest;
	int r = find_prefix(p, e);

	if (r < 0)
		return r;
	p->plan.images =
		arena_array(p->a, ARCHIVE_IMAGES_MAX, sizeof(*p->plan.images));
	index = spool_findf(p->s, "%sindex.json", p->prefix);
	/* Only an index binds names to digests. */
	manifest = p->pulled ? NULL
			     : spool_findf(p->s, "%smanifest.json", p->prefix);
	if (index != NULL)
		r = read_index(p, index, e);
	if (r == 0 && manifest != NULL)
		r = plan_dockers(p, manifest, e);
	else if (r == 0)
		r = plan_layout(p, e);
	if (r == 0 && p->plan.count == 0)
		r = err_set(e, -EINVAL,
			    "the archive contains no image for linux/%s",
			    oci_architecture());
	if (r == 0)
		*ret = p->plan;
	return r;
}

int
archive_plan(const struct spool *s, const char *name, struct arena *a,
	     struct archive_plan *ret, struct err *e)
{
	struct planner p = { .s = s, .a = a, .name = name };

	return plan_archive(&p, ret, e);
}

int
archive_plan_restore(const struct spool *s, struct arena *a,
		     struct archive_plan *ret, struct err *e)
{
	struct planner p = { .s = s, .a = a, .restores = true };

	return plan_archive(&p, ret, e);
}

int
archive_plan_pull(const struct spool *s, struct arena *a,
		  struct archive_plan *ret, struct err *e)
{
	struct planner p = { .s = s, .a = a, .pulled = true };

	return plan_archive(&p, ret, e);
}
