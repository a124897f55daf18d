/* vars_fill.c - vars_fill(): see vars.h. */
#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/mistakes.h"
#include "core/compose/load/vars.h"

struct filler {
	struct vars *v;
	struct buf path; /* "services.web.image" */
	struct mistakes mistakes;
};

static void
fill_text(struct filler *f, struct doc *d)
{
	const char *text;
	struct err e;

	if (strchr(d->text, '$') == NULL)
		return;
	f->v->place = arena_printf(f->v->a, "%.150s:%u: %.150s", d->file,
				   d->line, buf_cstr(&f->path));
	if (vars_expand(f->v, d->text, &text, &e) < 0) {
		(void)err_wrap(&e, -EINVAL, "%s", f->v->place);
		mistakes_add(&f->mistakes, e.msg);
	} else if (text != d->text) {
		d->written = d->text;
		d->text = text;
		d->filled = true;
	}
}

/* The recursion is limited by DOC_DEPTH_MAX. */
static void
fill(struct filler *f, struct doc *d)
{
	struct kept *kept = f->v->kept;
	size_t len = f->path.len;

	/* A deployer can read what is kept, but not the arguments of a build.
	 */
	if (d->kind == DOC_MAP && str_eq(d->key, "build"))
		f->v->kept = NULL;
	if (d->key != NULL && len > 0)
		buf_putc(&f->path, '.');
	buf_puts(&f->path, str_or(d->key, ""));
	if (d->kind == DOC_STRING)
		fill_text(f, d);
	for (uint32_t i = 0; i < d->count; i++)
		fill(f, &d->v[i]);
	f->path.len = len;
	f->v->kept = kept;
}

int
vars_fill(struct vars *v, struct doc *d, struct err *e)
{
	struct filler f = { .v = v };

	check(d != NULL);
	fill(&f, d);
	buf_fini(&f.path);
	return mistakes_end(&f.mistakes, e);
}
