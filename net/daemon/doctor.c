/* doctor.c - see doctor.h. */
#include "net/daemon/doctor.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/daemon/daemon.h"
#include "net/doctor/doctor.h"
#include "net/doctor/routine.h"
#include "net/egress/egress.h"
#include "net/overlay/overlay.h"
#include "net/daemon/network.h"

/* Returns the findings after those of the published ports that failed: a thread
 * cannot check these, because the daemon itself holds the ports. The mailbox
 * must be locked. The caller frees the array, which has room for one more. */
static struct finding *
with_refused_ports(const struct daemon *d, const struct finding *v,
		   uint32_t *count)
{
	const struct strings *refused = network_refused_ports(d);
	struct finding *all =
		mem_new_array(refused->count + *count + 1, sizeof(*all));

	*count += refused->count;
	for (uint32_t i = 0; i < *count; i++)
		all[i] = i < refused->count
				 ? (struct finding){ .kind = FINDING_PORT_TAKEN,
						     .why = refused->v[i] }
				 : v[i - refused->count];
	return all;
}

static bool
has_other_root(const struct daemon *d)
{
	struct stat now;

	return stat(d->options.root, &now) == 0 &&
	       (now.st_dev != d->root.st_dev || now.st_ino != d->root.st_ino);
}

/* Called on the doctor's thread. */
static void
on_done(void *ctx, const struct findings_body *found)
{
	struct daemon *d = ctx;
	const bool is_replaced = has_other_root(d);
	struct inbox *inbox = mailbox_lock(&d->mailbox);
	struct findings_body all = *found;

	all.findings.v =
		with_refused_ports(d, all.findings.v, &all.findings.count);
	if (is_replaced)
		all.findings.v[all.findings.count++] =
			(struct finding){ FINDING_ROOT_REPLACED,
					  .what = d->options.root };
	inbox_add(inbox, EVENT_DOCTOR_CHECKED, .findings = &all);
	mailbox_unlock(&d->mailbox);
	mem_free(all.findings.v);
}

/* Called on the thread of a run. */
static void
on_routine(void *ctx, const struct host_check_result *r)
{
	struct daemon *d = ctx;
	struct inbox *inbox = mailbox_lock(&d->mailbox);
	struct host_check_result all = *r;

	all.findings.v =
		with_refused_ports(d, all.findings.v, &all.findings.count);
	inbox_add(inbox, EVENT_HOST_CHECK, .host_check = &all);
	mailbox_unlock(&d->mailbox);
	mem_free(all.findings.v);
}

void
doctor_routine(struct daemon *d, const struct host_check_order *o)
{
	struct host_check_order order = *o;

	order.admission_error = egress_admission_error(d->egress);
	if (d->routine == NULL)
		d->routine = routine_open(&(struct routine_config){
			d->bridge, d->options.root, d->options.runtime,
			on_routine, d });
	if (str_empty(o->call))
		network_visitors(d, o);
	routine_start(d->routine, &order);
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
	if (d->doctor == NULL)
		d->doctor = open_doctor_thread(d);
	doctor_thread_start(d->doctor, b);
}

void
doctor_close(struct daemon *d)
{
	doctor_thread_close(d->doctor);
	routine_close(d->routine);
}
