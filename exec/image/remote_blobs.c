/* remote_blobs.c - see remote_blobs.h. */
#include "exec/image/remote_blobs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/oci.h"
#include "core/codec/strings.h"
#include "exec/archive/digest.h"
#include "exec/image/index.h"
#include "exec/image/load/spool.h"
#include "exec/os/fs.h"

#define PUSHED "pushed"
#define PUSHED_MAX (UINT32_C(4) << 20) /* bytes; then it begins again */
#define FORMS_MAX 8		       /* of a layer */

struct pushed {
	const char *hex;
	struct layer_form form;
};
struct remote_blobs {
	int dir, pushed_fd;
	struct arena a;
	struct image_index index;
	struct pushed *pushed;
	size_t pushed_count, pushed_cap;
};

/* Splits a line of the file. Returns false if it is damaged. */
static bool
read_line(struct remote_blobs *f, char *line, struct pushed *ret)
{
	char *word[4] = { line };
	uint64_t size;

	for (int i = 1; i < 4; i++) {
		word[i] = strchr(word[i - 1], ' ');
		if (word[i] == NULL)
			return false;
		*word[i]++ = '\0';
	}
	ret->hex = word[0];
	ret->form = (struct layer_form){ .media_type = OCI_MEDIA_LAYER "+gzip",
					 .digest = word[1] };
	if (!str_to_u64(word[2], &size) || digest_hex_part(word[1]) == NULL)
		return false;
	ret->form.size = (int64_t)size;
	strings_add(&ret->form.repositories, &f->a, word[3]);
	return true;
}

static void
read_pushed(struct remote_blobs *f, char *text)
{
	for (char *next; *text != '\0'; text = next) {
		next = text + strcspn(text, "\n");
		if (*next != '\0')
			*next++ = '\0';
		f->pushed = mem_grow(f->pushed, f->pushed_count, &f->pushed_cap,
				     sizeof(*f->pushed));
		if (read_line(f, text, &f->pushed[f->pushed_count]))
			f->pushed_count++;
	}
}

static int
open_pushed(struct remote_blobs *f, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	int flags = O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC;
	int r = fs_read_at(f->dir, PUSHED, PUSHED_MAX, &text, e);

	if (r == 0)
		read_pushed(f, arena_strdup(&f->a, buf_cstr(&text)));
	if (r == -EFBIG)
		flags |= O_TRUNC;
	f->pushed_fd = openat(f->dir, PUSHED, flags, 0600);
	return f->pushed_fd >= 0 ? 0
				 : err_set(e, -errno, "cannot open %s: %s",
					   PUSHED, strerror(errno));
}

static void
forms_free(struct remote_blobs *f)
{
	fs_closep(&f->pushed_fd);
	mem_free(f->pushed);
	arena_fini(&f->a);
	mem_free(f);
}

int
remote_blobs_open(int dir, struct remote_blobs **ret, struct err *e)
{
	struct remote_blobs *f = mem_new(sizeof(*f));
	int r;

	f->dir = dir;
	f->pushed_fd = -1;
	arena_init(&f->a);
	r = index_read(dir, &f->a, &f->index, e);
	if (r == 0)
		r = open_pushed(f, e);
	if (r < 0)
		forms_free(f);
	else
		*ret = f;
	return r;
}

void
remote_blobs_add(struct remote_blobs *f, const char *hex,
		 const struct layer_form *form)
{
	struct buf line = { 0 };

	for (uint32_t i = 0; i < form->repositories.count; i++)
		buf_printf(&line, "%s %s %lld %s\n", hex, form->digest,
			   (long long)form->size, form->repositories.v[i]);
	/* If this write fails, the layer is compressed again next time. */
	if (write(f->pushed_fd, line.p, line.len) < 0)
		buf_clear(&line);
	buf_fini(&line);
}

/* ---- forms of a layer ------------------------------------------------ */

static void
add_form(struct remote_blobs *f, struct push_layer *l,
	 const struct layer_form *from)
{
	struct layer_form *to = NULL;

	for (uint32_t i = 0; i < l->forms.count; i++)
		if (str_eq(l->forms.v[i].digest, from->digest))
			to = &l->forms.v[i];
	if (to == NULL && l->forms.count == FORMS_MAX)
		return;
	if (to == NULL) {
		to = &l->forms.v[l->forms.count++];
		*to = *from;
		to->repositories = (struct strings){ 0 };
	}
	for (uint32_t i = 0; i < from->repositories.count; i++)
		if (!strings_has(&to->repositories, from->repositories.v[i]))
			strings_add(&to->repositories, &f->a,
				    from->repositories.v[i]);
}

static void
add_pushed(struct remote_blobs *f, struct push_layer *l)
{
	for (size_t i = 0; i < f->pushed_count; i++)
		if (str_eq(f->pushed[i].hex, l->hex))
			add_form(f, l, &f->pushed[i].form);
}

static int
read_manifest(struct remote_blobs *f, const char *digest, struct push_text *ret,
	      struct oci_manifest *ret_manifest, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	char name[sizeof("blobs/sha256/") + DIGEST_HEX_LEN];
	int r;

	snprintf(name, sizeof(name), "blobs/sha256/%s",
		 str_or(digest_hex_part(digest), "-"));
	r = fs_read_at(f->dir, name, SPOOL_TEXT_MAX, &text, e);
	if (r < 0)
		return r;
	ret->p = arena_strndup(&f->a, buf_cstr(&text), text.len);
	ret->len = text.len;
	ret->digest = digest;
	return ret_manifest != NULL
		       ? model_json_read_loose(&oci_manifest_type, ret->p,
					       ret->len, &f->a, ret_manifest, e)
		       : 0;
}

/* Returns the repositories that an image was pulled from. */
static struct strings
repositories(struct remote_blobs *f, const struct image_record *r)
{
	struct strings found = { 0 };

	for (uint32_t i = 0; i < r->digests.count; i++) {
		const char *name = r->digests.v[i];

		strings_add(&found, &f->a,
			    arena_strndup(&f->a, name, strcspn(name, "@")));
	}
	return found;
}

/* Adds the forms that the manifest of r names for its layers. */
static int
add_named(struct remote_blobs *f, const struct image_record *r,
	  struct push_image *image, struct err *e)
{
	struct oci_manifest m;
	struct push_text text;
	int code = read_manifest(f, r->manifest_digest, &text, &m, e);

	if (code < 0 || m.layers.count != r->layers.count)
		return code;
	for (uint32_t i = 0; i < image->layer_count; i++) {
		for (uint32_t k = 0; k < m.layers.count; k++) {
			const struct oci_descriptor *d = &m.layers.v[k];
			struct layer_form form = {
				.media_type = d->media_type,
				.digest = d->digest,
				.size = d->size,
				.repositories = repositories(f, r),
			};

			if (str_eq(r->layers.v[k], image->layers[i].hex))
				add_form(f, &image->layers[i], &form);
		}
	}
	return 0;
}

static bool
shares_layers(const struct image_record *r, const struct image_record *with)
{
	for (uint32_t i = 0; i < r->layers.count; i++)
		if (strings_has(&with->layers, r->layers.v[i]))
			return true;
	return false;
}

/* ---- images ---------------------------------------------------------- */

int
remote_blobs_image(struct remote_blobs *f, const struct send_image *it,
		   struct push_image *ret, struct err *e)
{
	const struct image_record *r = index_image(&f->index, it->id);
	struct err ignored;
	int code;

	if (r == NULL)
		return err_set(e, -ENOENT, "No such image: %s", it->id);
	*ret = (struct push_image){ .layer_count = r->layers.count };
	ret->layers = arena_array(&f->a, r->layers.count, sizeof(*ret->layers));
	for (uint32_t i = 0; i < r->layers.count; i++) {
		ret->layers[i].hex = r->layers.v[i];
		ret->layers[i].forms.v = arena_array(&f->a, FORMS_MAX,
						     sizeof(struct layer_form));
	}
	code = read_manifest(f, r->id, &ret->config, NULL, e);
	if (code == 0)
		code = read_manifest(f, r->manifest_digest, &ret->manifest,
				     NULL, e);
	if (code == 0)
		code = add_named(f, r, ret, e);
	if (code < 0)
		return code;
	ret->config.media_type = OCI_MEDIA_CONFIG;
	ret->manifest.media_type = r->manifest_type;
	for (uint32_t i = 0; i < r->layers.count; i++)
		add_pushed(f, &ret->layers[i]);
	for (uint32_t i = 0; i < f->index.images.count; i++)
		if (shares_layers(r, &f->index.images.v[i]))
			(void)add_named(f, &f->index.images.v[i], ret,
					&ignored);
	return 0;
}
