/* doctor.c - passes the node's requests to check this host to the thread
 * that does it, and the findings to the node. */
#include "net/daemon/daemon.h"

#include "core/base/mem.h"

/* Findings on their way from the thread to the loop. */
struct findings_told {
	struct list link;
	struct arena arena;
	struct findings_body findings;
};

/* Called on the doctor's thread. */
static void
on_done(void *ctx, const struct findings_body *f)
{
	struct daemon *d = ctx;
	struct findings_told *t = mem_new(sizeof(*t));

	arena_init(&t->arena);
	model_copy(&findings_body_type, f, &t->arena, &t->findings);
	pthread_mutex_lock(&d->told_mutex);
	list_append(&d->findings, &t->link);
	pthread_mutex_unlock(&d->told_mutex);
	ev_async_send(d->loop, &d->persisted_async);
}

static struct findings_told *
take_told(struct daemon *d)
{
	struct findings_told *t = NULL;

	pthread_mutex_lock(&d->told_mutex);
	if (!list_empty(&d->findings)) {
		t = container_of(d->findings.next, struct findings_told, link);
		list_remove(&t->link);
	}
	pthread_mutex_unlock(&d->told_mutex);
	return t;
}

static void
free_told(struct findings_told *t)
{
	arena_fini(&t->arena);
	mem_free(t);
}

/* Adds the published ports that failed. The thread cannot check them, because
 * the daemon itself holds the ports. */
static void
add_refused(const struct daemon *d, struct findings_told *t)
{
	struct findings_body *f = &t->findings;
	uint32_t count = f->findings.count + d->refused.count;
	struct finding *v = arena_array(&t->arena, count, sizeof(*v));

	if (!f->last || d->refused.count == 0)
		return;
	for (uint32_t i = 0; i < count; i++)
		v[i] = i < d->refused.count
			       ? (struct finding){ .kind = FINDING_PORT_TAKEN,
						   .why = d->refused.v[i] }
			       : f->findings.v[i - d->refused.count];
	f->findings.v = v;
	f->findings.count = count;
}

void
doctor_take_told(struct daemon *d)
{
	struct findings_told *t;

	while ((t = take_told(d)) != NULL) {
		add_refused(d, t);
		inbox_add_findings(&d->inbox, &t->findings);
		free_told(t);
	}
}

static struct doctor_thread *
open_doctor_thread(struct daemon *d)
{
	const struct doctor_thread_config config = {
		.bridge = d->bridge,
		.root = d->options.root,
		.netns = arena_printf(&d->arena, "%s/" OVERLAY_NETNS_DIR,
				      d->options.run),
		.done = on_done,
		.ctx = d
	};

	return doctor_thread_open(&config);
}

void
doctor_check(struct daemon *d, const struct doctor_check_body *b)
{
	if (d->doctor_thread == NULL)
		d->doctor_thread = open_doctor_thread(d);
	doctor_thread_start(d->doctor_thread, b);
}

void
doctor_close(struct daemon *d)
{
	struct findings_told *t;

	doctor_thread_close(d->doctor_thread);
	while ((t = take_told(d)) != NULL)
		free_told(t);
}
