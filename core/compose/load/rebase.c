/* rebase.c - load_rebase(): makes relative paths absolute. */
#include <string.h>

#include "core/base/str.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/path.h"

struct rebase {
	const char *folder; /* absolute */
	const char *home;   /* or NULL */
	struct arena *a;
	bool is_foreign; /* the folder is not that of the first file */
};

static void
note_anchor(struct doc *d)
{
	if (d->text[0] != '/')
		d->anchor = d->text[0] == '~' ? DOC_AT_HOME : DOC_AT_FILE;
}

static void
change(const struct rebase *r, struct doc *d)
{
	if (d == NULL || d->kind != DOC_STRING || d->text[0] == '\0')
		return;
	note_anchor(d);
	d->text = compose_path(r->folder, r->home, d->text, r->a);
}

/* In "./data:/data:ro", a source that begins with neither "." nor "~" is the
 * name of a volume. */
static void
change_short_volume(const struct rebase *r, struct doc *d)
{
	size_t len = strcspn(d->text, ":");
	const char *source;

	if (d->text[len] == '\0' || strchr(".~", d->text[0]) == NULL ||
	    len == 0)
		return;
	note_anchor(d);
	source = arena_strndup(r->a, d->text, len);
	d->text = arena_printf(r->a, "%s%s",
			       compose_path(r->folder, r->home, source, r->a),
			       d->text + len);
}

static void
change_volume(const struct rebase *r, struct doc *d)
{
	const struct doc *type = doc_get(d, "type");
	struct doc *source = doc_get(d, "source");

	if (d->kind == DOC_STRING)
		change_short_volume(r, d);
	else if (source != NULL && source->kind == DOC_STRING &&
		 (str_eq(type != NULL ? type->text : NULL, "bind") ||
		  source->text[0] == '.'))
		change(r, source);
}

/* A text, or a list of texts and of maps with "path". */
static void
change_env_file(const struct rebase *r, struct doc *d)
{
	if (d == NULL || d->kind != DOC_LIST) {
		change(r, d);
		return;
	}
	for (uint32_t i = 0; i < d->count; i++)
		change(r, d->v[i].kind == DOC_MAP ? doc_get(&d->v[i], "path")
						  : &d->v[i]);
}

/* A context may also be a repository's address. */
static void
change_context(const struct rebase *r, struct doc *d)
{
	if (d != NULL && d->kind == DOC_STRING && !compose_is_address(d->text))
		change(r, d);
}

static void
change_service(const struct rebase *r, struct doc *d)
{
	struct doc *volumes = doc_get(d, "volumes");
	struct doc *build = doc_get(d, "build");

	if (build != NULL && build->kind == DOC_MAP &&
	    doc_get(build, "context") == NULL && r->is_foreign)
		doc_put(build,
			&(struct doc){ DOC_STRING, .key = "context",
				       .text = ".", .file = build->file,
				       .line = build->line },
			r->a);
	change_context(r, doc_get(build, "context"));
	for (uint32_t i = 0; volumes != NULL && i < volumes->count; i++)
		change_volume(r, &volumes->v[i]);
}

static void
change_contents(const struct rebase *r, struct doc *d)
{
	for (uint32_t i = 0; d != NULL && i < d->count; i++)
		change(r, doc_get(&d->v[i], "file"));
}

static bool
binds(const char *options, struct arena *a)
{
	const char *all = arena_printf(a, ",%s,", options);

	return strstr(all, ",bind,") != NULL || strstr(all, ",rbind,") != NULL;
}

/* A volume with the mount option "bind" has a folder as its device. */
static void
change_devices(const struct rebase *r, struct doc *d)
{
	for (uint32_t i = 0; d != NULL && i < d->count; i++) {
		struct doc *options = doc_get(&d->v[i], "driver_opts");
		const struct doc *o = doc_get(options, "o");
		struct doc *device = doc_get(options, "device");

		if (o != NULL && o->kind == DOC_STRING &&
		    binds(o->text, r->a) && device != NULL &&
		    device->kind == DOC_STRING &&
		    strstr(device->text, "{{") == NULL)
			change(r, device);
	}
}

void
load_rebase(struct loader *l, const struct source *s, struct doc *d)
{
	struct rebase r = { compose_path(l->in->folder, NULL, s->folder, l->a),
			    l->in->home, l->a, s->up != NULL };
	struct doc *services = doc_get(d, "services");

	for (uint32_t i = 0; services != NULL && i < services->count; i++) {
		change_service(&r, &services->v[i]);
		if (s->up != NULL)
			change_env_file(&r,
					doc_get(&services->v[i], "env_file"));
	}
	change_devices(&r, doc_get(d, "volumes"));
	change_contents(&r, doc_get(d, "configs"));
	change_contents(&r, doc_get(d, "secrets"));
}
